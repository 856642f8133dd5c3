package scripts

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os/exec"
	"strings"
	"time"

	"github.com/creack/pty"
	"github.com/rogpeppe/go-internal/testscript"
)

// answer-advice ANSWER START is like run-advice on a terminal. The command must ask for a
// confirmation, which gets the answer. The screen becomes the script's stdout.
func answerAdvice(ts *testscript.TestScript, neg bool, args []string) {
	line := advisedCommand(ts, args[1])
	ts.Check(ts.Exec("env", "-0"))
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-c", line)
	cmd.Dir, cmd.Env = ts.MkAbs("."), strings.Split(strings.TrimSuffix(ts.ReadFile("stdout"), "\x00"), "\x00")
	screen, err := pty.StartWithSize(cmd, &pty.Winsize{Cols: 100, Rows: 50})
	ts.Check(err)
	defer screen.Close()

	var shown []byte
	answered := 0
	for buf := make([]byte, 4096); err == nil; { // Linux reports the end of the output as an error
		var n int
		n, err = screen.Read(buf)
		// Input that is typed before the question is discarded.
		if shown = append(shown, buf[:n]...); bytes.Count(shown, []byte("[y/N]")) > answered {
			answered++
			_, writeErr := io.WriteString(screen, args[0]+"\n")
			err = errors.Join(err, writeErr)
		}
	}
	ts.Logf("$ %s\n%s", line, shown)
	_, err = ts.Stdout().Write(bytes.ReplaceAll(shown, []byte("\r\n"), []byte("\n")))
	ts.Check(err)
	if err := cmd.Wait(); (err != nil) != neg || answered == 0 {
		ts.Fatalf("%s: ended with %v after %d questions", line, err, answered)
	}
}

// exec-on-terminal COMMAND runs a shell command that asks nothing on a terminal. The screen becomes stdout.
func execOnTerminal(ts *testscript.TestScript, _ bool, args []string) {
	ts.Check(ts.Exec("env", "-0"))
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-c", args[0])
	cmd.Dir, cmd.Env = ts.MkAbs("."), strings.Split(strings.TrimSuffix(ts.ReadFile("stdout"), "\x00"), "\x00")
	cmd.Env = append(cmd.Env, "NO_COLOR=1")
	screen, err := pty.StartWithSize(cmd, &pty.Winsize{Cols: 100, Rows: 50})
	ts.Check(err)
	defer screen.Close()
	shown, _ := io.ReadAll(screen) // Linux reports the end of the output as an error
	_, err = ts.Stdout().Write(bytes.ReplaceAll(shown, []byte("\r"), nil))
	ts.Check(errors.Join(err, cmd.Wait()))
}
