package commands_test

import (
	"fmt"
	"testing"

	"github.com/org/cdkd-action/engine/internal/enginetest"
	"github.com/org/cdkd-action/engine/result"
)

func TestDeclaredDefaultChangesNothingAndOtherValuesStayRefused(t *testing.T) {
	for _, tt := range []struct {
		typ, property, standard, other string
		removal                        result.Outcome // of the other value
	}{
		{"Logs::LogGroup", "LogGroupClass", `"STANDARD"`, `"INFREQUENT_ACCESS"`, result.Failed},
		{"S3::Bucket", "ObjectLockEnabled", `false`, `true`, result.Success},
		{"S3::Bucket", "BucketNamespace", `"global"`, "", result.NoChange},
	} {
		t.Run(tt.property, func(t *testing.T) {
			t.Parallel()
			s := enginetest.StartStackOn(t, enginetest.WithMoto, "{}")
			declare := func(id, v string) string {
				if v == "" {
					return declareAWS(id, tt.typ, "")
				}
				return declareAWS(id, tt.typ, fmt.Sprintf("%q: %s", tt.property, v))
			}
			s.Declare(declare("Added", ""), declare("Removed", tt.standard), declare("Other", tt.other))
			s.Want(s.Process().Deploy(), result.Success)
			unchanged := declare("Added", tt.standard) + "," + declare("Removed", "")
			s.Declare(unchanged, declare("Other", tt.other))
			s.Want(s.Process().Deploy(), result.NoChange)
			if tt.other == "" {
				return
			}
			s.Declare(unchanged, declare("Other", tt.standard))
			s.Want(s.Process().Deploy(), result.Failed)
			s.Declare(unchanged, declare("Other", ""))
			s.Want(s.Process().Deploy(), tt.removal)
		})
	}
}
