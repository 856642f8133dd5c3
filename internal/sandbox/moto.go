package sandbox

import (
	"bytes"
	"context"
	"crypto/sha256"
	_ "embed"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"time"
)

// mirrored holds the SHA-256 of each object copied to moto's S3, by path.
type mirrored map[string][sha256.Size]byte

var motoAddress = regexp.MustCompile(`Running on (http://127\.0\.0\.1:\d+)`)

// motoProgram is moto_server, extended to fork copies of itself.
//
//go:embed forking_moto.py
var motoProgram string

// startMoto runs moto as a child process and waits until it answers.
func startMoto(ctx context.Context, args ...string) (*upstream, error) {
	cmd := exec.Command("python3", append([]string{"-c", motoProgram}, args...)...)
	// AttachRolePolicy fails for AWS managed policies unless moto loads them.
	cmd.Env = append(os.Environ(), "MOTO_IAM_LOAD_MANAGED_POLICIES=true", "PYTHONUNBUFFERED=1")
	// A client that moto creates has no credentials, and must not look for the machine's.
	cmd.Env = append(cmd.Env, "AWS_EC2_METADATA_DISABLED=true")
	at, stop, err := launch(ctx, cmd, motoAddress)
	if err != nil {
		return nil, fmt.Errorf("start moto: %w", err)
	}
	if err := waitUntilServing(ctx, at+"/moto-api/"); err != nil {
		stop()
		return nil, fmt.Errorf("wait for moto at %s: %w", at, err)
	}
	u := &upstream{Handler: proxyTo(at), url: at, stop: stop}
	if err := u.withoutContainers(ctx); err != nil {
		stop()
		return nil, err
	}
	return u, nil
}

// motoAccount is moto's default account.
const motoAccount = "123456789012"

// useAccount sets the account ID of the moto process and of any process that is later forked from
// it.
func (u *upstream) useAccount(ctx context.Context, id string) error {
	out, err := u.ask(ctx, http.MethodPost, "/moto-api/account?"+id, "", "us-east-1", nil)
	if err == nil && out.status >= 300 {
		err = fmt.Errorf("set moto's account: %d %s", out.status, out.body.String())
	}
	return err
}

// withoutContainers stops moto from using Docker to run functions that a topic or queue triggers.
func (u *upstream) withoutContainers(ctx context.Context) error {
	const config = `{"lambda":{"use_docker":false},"batch":{"use_docker":false}}`
	out, err := u.ask(ctx, http.MethodPost, "/moto-api/config", "", "us-east-1", []byte(config))
	if err == nil && out.status >= 300 {
		err = fmt.Errorf("%d %s", out.status, out.body.String())
	}
	if err != nil {
		return fmt.Errorf("configure moto_server: %w", err)
	}
	return nil
}

// waitUntilServing polls address until it returns 200.
func waitUntilServing(ctx context.Context, address string) error {
	poll := time.NewTicker(50 * time.Millisecond)
	defer poll.Stop()
	for {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
		if err != nil {
			return err
		}
		res, err := http.DefaultClient.Do(req)
		if err == nil {
			res.Body.Close()
			if res.StatusCode == http.StatusOK {
				return nil
			}
			err = errors.New(res.Status)
		}
		select {
		case <-poll.C:
		case <-ctx.Done():
			return errors.Join(err, ctx.Err())
		}
	}
}

// mirror finds the sandbox's buckets whose names occur in a call's body, and creates them in moto
// too. The sandbox serves S3 itself, but moto's services look in moto's own S3 to check that a
// bucket exists.
func (s *Sandbox) mirror(c *call) error {
	for _, bucket := range s.S3.Buckets() {
		if !bytes.Contains(c.body, []byte(bucket)) {
			continue
		}
		if err := s.mirrorPut(c.http.Context(), "/"+bucket, nil); err != nil {
			return err
		}
	}
	return nil
}

// mirrorAll copies all of the sandbox's buckets and objects to moto's own S3. It is used for
// CloudFormation calls, because the objects that a template needs are not known until moto
// evaluates it.
func (s *Sandbox) mirrorAll(ctx context.Context) error {
	for _, bucket := range s.S3.Buckets() {
		if err := s.mirrorPut(ctx, "/"+bucket, nil); err != nil {
			return err
		}
		for _, o := range s.S3.Objects(bucket) {
			if err := s.mirrorObject(ctx, bucket, o.Key, o.Body); err != nil {
				return err
			}
		}
	}
	return nil
}

// mirrorObject copies an object to moto's S3.
func (s *Sandbox) mirrorObject(ctx context.Context, bucket, key string, body []byte) error {
	return s.mirrorPut(ctx, "/"+bucket+"/"+(&url.URL{Path: key}).EscapedPath(), body)
}

// mirrorPut creates a bucket or object in moto's S3. It skips content that it has already copied,
// because overwriting an object in moto breaks concurrent reads of it.
func (s *Sandbox) mirrorPut(ctx context.Context, path string, body []byte) error {
	s.mirroring.Lock()
	defer s.mirroring.Unlock()
	sum := sha256.Sum256(body)
	s.mu.Lock()
	done := s.mirrored[path] == sum
	s.mu.Unlock()
	if done {
		return nil
	}
	// Use us-east-1, where creating a bucket that already exists is not an error.
	out, err := s.upstream.ask(ctx, http.MethodPut, path, "s3", "us-east-1", body)
	if err == nil && out.status != http.StatusOK {
		err = fmt.Errorf("%d %s", out.status, out.body.String())
	}
	if err != nil {
		return fmt.Errorf("copy %s to moto's S3: %w", path, err)
	}
	s.mu.Lock()
	s.mirrored[path] = sum
	s.mu.Unlock()
	return nil
}
