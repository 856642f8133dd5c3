// Command kumoserver runs the kumo emulator for one sandbox, until its standard input is closed.
//
// A sandbox can also run kumo in a copy of its own executable, but that first initializes every AWS
// client. The tests start thousands of sandboxes, so .ci/go gives them this smaller program.
package main

import (
	"fmt"
	"io"
	"os"

	"github.com/sivchari/kumo"
)

func main() {
	fmt.Println("kumo at", kumo.NewServer().URL)
	io.Copy(io.Discard, os.Stdin)
}
