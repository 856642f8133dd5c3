package state

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
)

const parametersVersion = 1

// Parameters holds the template parameter values of a top-level stack, except NoEcho ones. It is
// stored as parameters.json. The cdkd CLI does not read that object, and leaves it behind when it
// destroys a stack, so ignore it if the stack has no state file.
type Parameters struct {
	Values map[string]string `json:"values,omitempty"`
	// Unfinished names the parameters that a deploy began to change. Until a deploy succeeds,
	// resources may have either the old or the new value.
	Unfinished map[string]bool `json:"unfinished,omitempty"`
}

// Equal reports whether both have the same content.
func (p Parameters) Equal(other Parameters) bool {
	return maps.Equal(p.Values, other.Values) && maps.Equal(p.Unfinished, other.Unfinished)
}

type parametersFile struct {
	Version int `json:"parametersVersion"`
	Parameters
}

// ReadParameters returns the stored parameters, which are empty if there are none.
func (k *Stack) ReadParameters(ctx context.Context) (Parameters, error) {
	key := k.key(parametersName)
	body, _, err := k.store.get(ctx, key)
	if errors.Is(err, errAbsent) {
		return Parameters{}, nil
	}
	if err != nil {
		return Parameters{}, fmt.Errorf("read the parameters of stack %s in %s: %w", k.Name, k.Region, err)
	}
	var file parametersFile
	err = json.Unmarshal(body, &file)
	if file.Version > parametersVersion {
		return Parameters{}, &VersionError{Key: key, Found: fmt.Sprint(file.Version), Understood: "1", isNewer: true}
	}
	if err != nil {
		return Parameters{}, &MalformedError{Key: key, Problems: []string{err.Error()}, Hint: "restore an earlier version of the object, or delete it and pass every parameter"}
	}
	return file.Parameters, nil
}

// WriteParameters replaces the stored parameters. The caller holds the lock.
func (k *Stack) WriteParameters(ctx context.Context, p Parameters) error {
	if len(p.Values) == 0 {
		return k.store.remove(ctx, k.key(parametersName))
	}
	body, err := json.MarshalIndent(parametersFile{parametersVersion, p}, "", "  ")
	if err == nil {
		_, err = k.store.write(ctx, k.key(parametersName), body, typeJSON, always)
	}
	if err != nil {
		return fmt.Errorf("save the parameters of stack %s in %s: %w", k.Name, k.Region, err)
	}
	return nil
}
