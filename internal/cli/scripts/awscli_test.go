package scripts

import (
	_ "embed"
	"encoding/json"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"

	"github.com/rogpeppe/go-internal/testscript"
)

//go:embed awsserver.py
var awsCLIProgram string

// An awsCLI manages awsserver.py, a long-running process that executes AWS CLI commands for the
// test scripts.
type awsCLI struct {
	once   sync.Once
	err    error
	socket string
	input  io.Closer
}

var sharedAWSCLI awsCLI

func (a *awsCLI) start() error {
	dir, err := os.MkdirTemp("", "awscli")
	if err != nil {
		return err
	}
	a.socket = filepath.Join(dir, "socket")
	listener, err := net.ListenUnix("unix", &net.UnixAddr{Name: a.socket})
	if err != nil {
		return err
	}
	listener.SetUnlinkOnClose(false)
	defer listener.Close()
	file, err := listener.File()
	if err != nil {
		return err
	}
	defer file.Close()
	cmd := exec.Command("python3", "-c", awsCLIProgram)
	cmd.Stderr, cmd.ExtraFiles = os.Stderr, []*os.File{file}
	if a.input, err = cmd.StdinPipe(); err != nil {
		return err
	}
	return cmd.Start()
}

func (a *awsCLI) close() {
	if a.input != nil {
		a.input.Close()
		os.RemoveAll(filepath.Dir(a.socket))
	}
}

// aws ARG… runs the AWS CLI against the sandbox, as an observer that shares no code with the
// program. It has the sandbox's environment and ignores the script's.
func (a *awsCLI) run(ts *testscript.TestScript, neg bool, args []string) {
	a.once.Do(func() { a.err = a.start() })
	ts.Check(a.err)
	connection, err := net.Dial("unix", a.socket)
	ts.Check(err)
	defer connection.Close()
	ts.Check(json.NewEncoder(connection).Encode(struct {
		Dir       string
		Env, Args []string
	}{ts.MkAbs("."), append(awsOf(ts).Env(), "HOME="+ts.Getenv("HOME")), append([]string{"--endpoint-url", awsOf(ts).URL}, args...)}))
	var result struct {
		Code           int
		Stdout, Stderr string
	}
	ts.Check(json.NewDecoder(connection).Decode(&result))
	io.WriteString(ts.Stdout(), result.Stdout)
	io.WriteString(ts.Stderr(), result.Stderr)
	if (result.Code != 0) != neg {
		ts.Fatalf("aws %s: exit status %d", strings.Join(args, " "), result.Code)
	}
}
