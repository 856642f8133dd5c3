package demo

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"strings"

	"github.com/creack/pty"

	"github.com/org/cdkd-action/ci/report"
)

// startOnTerminal starts a command with its output on a pseudo-terminal, so that it prints the layout for
// people. The channel delivers the output when the command has ended.
func startOnTerminal(cmd *exec.Cmd) (<-chan string, error) {
	screen, tty, err := pty.Open()
	if err == nil {
		_ = pty.Setsize(screen, &pty.Winsize{Cols: report.DefaultWidth, Rows: 50}) // the program assumes 80 columns otherwise
	} else {
		screen, tty, err = os.Pipe() // some containers have no pseudo-terminals
	}
	if err != nil {
		return nil, err
	}
	defer tty.Close()
	cmd.Stdout, cmd.Stderr = tty, tty
	err = cmd.Start()
	if err != nil {
		return nil, errors.Join(err, screen.Close())
	}
	output := make(chan string, 1)
	go func() {
		defer screen.Close()
		printed, _ := io.ReadAll(screen) // Linux reports the end of the output as an error
		output <- strings.ReplaceAll(string(printed), "\r\n", "\n")
	}()
	return output, nil
}
