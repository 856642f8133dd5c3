package externaldata

import (
	"os"
	"path/filepath"
	"testing"
)

// ReadMeasurements returns one of the tables that the cdkd project measured on AWS, or skips the test.
func ReadMeasurements(t testing.TB, name string) []byte {
	t.Helper()
	body, err := os.ReadFile(filepath.Join(dir(t, "CDKD_MEASUREMENTS"), name))
	if err != nil {
		t.Fatal(err)
	}
	return body
}
