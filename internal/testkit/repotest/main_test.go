package repotest

import (
	"log"
	"os"
	"testing"
)

// TestMain runs the tests at the top of the repository, because their paths begin there.
func TestMain(m *testing.M) {
	if err := os.Chdir("../../.."); err != nil {
		log.Fatal(err)
	}
	os.Exit(m.Run())
}
