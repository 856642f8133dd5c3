package reference

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/secretsmanager"
	"github.com/aws/smithy-go"
)

// The stages that Secrets Manager moves when a secret gets a new value.
const (
	CurrentStage  = "AWSCURRENT"
	PreviousStage = "AWSPREVIOUS"
)

// Writes records the versions that a run has made current. Just after a write, Secrets Manager can still
// answer for a stage with the version that had it before (cdkd issue 9805). The zero value is ready to use.
type Writes struct {
	mu    sync.Mutex
	byARN map[string]Write
}

// A Write made one version of a secret current in place of another.
type Write struct {
	Current  string
	Replaced string // "" if it is unknown
	Stack    string // the stack that has the secret
}

// Add records the latest write of a secret.
func (w *Writes) Add(secretARN string, last Write) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.byARN == nil {
		w.byARN = map[string]Write{}
	}
	w.byARN[secretARN] = last
}

// Stacks returns the stacks that wrote a secret with a name or ARN.
func (w *Writes) Stacks(secretID string) (names []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for arn, last := range w.byARN {
		if NamesSecret(secretID, arn) {
			names = append(names, last.Stack)
		}
	}
	return names
}

// NamesSecret reports whether secretID is the name, the ARN or the partial ARN of the secret with an ARN.
func NamesSecret(secretID, arn string) bool {
	partial := arn[:max(0, strings.LastIndex(arn, "-"))]
	return secretID == arn || secretID == partial || strings.HasSuffix(partial, ":secret:"+secretID)
}

func (w *Writes) empty() bool {
	if w == nil {
		return true
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.byARN) == 0
}

// of returns the last write of the secret that gave an answer, or the zero value.
func (w *Writes) of(answer *secretsmanager.GetSecretValueOutput) Write {
	if answer == nil {
		return Write{}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.byARN[aws.ToString(answer.ARN)]
}

// secretValue is GetSecretValue, corrected for the run's own writes.
func (r *Resolver) secretValue(ctx context.Context, in *secretsmanager.GetSecretValueInput) (*secretsmanager.GetSecretValueOutput, error) {
	client := secretsmanager.NewFromConfig(r.config)
	if in.VersionId != nil || r.Writes.empty() {
		return client.GetSecretValue(ctx, in)
	}
	if aws.ToString(in.VersionStage) == PreviousStage {
		// Only an answer has the ARN, and there may seem to be no previous version yet.
		current, _ := client.GetSecretValue(ctx, &secretsmanager.GetSecretValueInput{SecretId: in.SecretId})
		if replaced := r.Writes.of(current).Replaced; replaced != "" {
			out, err := client.GetSecretValue(ctx, &secretsmanager.GetSecretValueInput{SecretId: in.SecretId, VersionId: &replaced})
			if !isUnavailable(err) {
				return out, err
			}
		}
		return client.GetSecretValue(ctx, in)
	}
	out, err := client.GetSecretValue(ctx, in)
	last := r.Writes.of(out)
	wantsCurrent := in.VersionStage == nil || *in.VersionStage == CurrentStage
	// Any other version is the run's own, or that of a later writer, such as a rotation.
	if err != nil || !wantsCurrent || last.Replaced == "" || aws.ToString(out.VersionId) != last.Replaced {
		return out, err
	}
	written, err := client.GetSecretValue(ctx, &secretsmanager.GetSecretValueInput{SecretId: in.SecretId, VersionId: &last.Current})
	if !isUnavailable(err) {
		return written, err
	}
	if r.Warn != nil {
		r.Warn(fmt.Sprintf("the readers of secret %s may get its previous value, because the version that this run wrote could not be read: %v", aws.ToString(out.Name), err))
	}
	return out, nil
}

// isUnavailable reports whether a read by version ID was refused. A policy may allow only reads by stage.
func isUnavailable(err error) bool {
	api, ok := errors.AsType[smithy.APIError](err)
	return ok && (api.ErrorCode() == "AccessDeniedException" || api.ErrorCode() == "ResourceNotFoundException")
}
