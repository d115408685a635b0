package store

import (
	"os"
	"testing"

	"github.com/risknet/risknet/internal/testkit/quicktests"
)

func TestMain(m *testing.M) { os.Exit(quicktests.New(m).Run()) }
