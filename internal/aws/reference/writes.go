package reference

import (
	"context"
	"errors"
	"fmt"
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
	byARN map[string]write
}

type write struct{ current, replaced string }

// Add records that the version current has replaced another one, which is "" if it is unknown.
func (w *Writes) Add(secretARN, current, replaced string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.byARN == nil {
		w.byARN = map[string]write{}
	}
	w.byARN[secretARN] = write{current, replaced}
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
func (w *Writes) of(answer *secretsmanager.GetSecretValueOutput) write {
	if answer == nil {
		return write{}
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
		if replaced := r.Writes.of(current).replaced; replaced != "" {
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
	if err != nil || !wantsCurrent || last.replaced == "" || aws.ToString(out.VersionId) != last.replaced {
		return out, err
	}
	written, err := client.GetSecretValue(ctx, &secretsmanager.GetSecretValueInput{SecretId: in.SecretId, VersionId: &last.current})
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
