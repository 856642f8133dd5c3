package sandbox

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
)

// launch starts a child process that exits when this process does, and waits until the child prints
// the address that it listens on. The first group of pattern must capture that address.
func launch(ctx context.Context, cmd *exec.Cmd, pattern *regexp.Regexp) (address string, stop func(), err error) {
	// The child sees EOF on stdin when this process exits.
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return "", nil, err
	}
	output, write, err := os.Pipe()
	if err != nil {
		return "", nil, err
	}
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = write, write, childAttributes()

	started, exited, found := make(chan error, 1), make(chan struct{}), make(chan string, 1)
	var last tail // read only after exited is closed
	go func() {
		defer close(exited)
		defer output.Close()
		// On Linux, Pdeathsig fires when the starting thread exits, so keep this thread for the
		// child's lifetime.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := cmd.Start()
		write.Close()
		started <- err
		if err != nil {
			return
		}
		for lines := bufio.NewScanner(output); lines.Scan(); {
			if m := pattern.FindStringSubmatch(lines.Text()); m != nil {
				found <- m[1]
				break
			}
			last.add(lines.Text())
		}
		io.Copy(io.Discard, output)
		cmd.Wait()
	}()
	if err := <-started; err != nil {
		return "", nil, err
	}
	stop = func() {
		stdin.Close()
		stopChild(cmd.Process)
		<-exited
	}
	select {
	case address = <-found:
		return address, stop, nil
	case <-exited:
		return "", nil, fmt.Errorf("it ended before it listened: %s", last.String())
	case <-ctx.Done():
		stop()
		return "", nil, ctx.Err()
	}
}

// A tail keeps the last lines of an output.
type tail []string

func (t *tail) add(line string) {
	*t = append(*t, line)
	if len(*t) > 10 {
		*t = (*t)[1:]
	}
}

func (t *tail) String() string { return strings.Join(*t, "\n") }
