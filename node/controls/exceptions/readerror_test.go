package exceptions

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"path/filepath"
	"syscall"
	"testing"
	"testing/iotest"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/testkit/unreadable"
)

func TestReadErrorIsNoTornTail(t *testing.T) {
	frame, err := encodeFrame(&apiv1.ExceptionsPart{})
	if err != nil {
		t.Fatal(err)
	}
	for offset := range frame {
		disk := io.MultiReader(bytes.NewReader(frame[:offset]), iotest.ErrReader(syscall.EIO))
		if _, _, err := readFrame(bufio.NewReader(disk), int64(len(frame))); !errors.Is(err, syscall.EIO) {
			t.Errorf("a read error at byte %d is reported as: %v", offset, err)
		}
	}
}

func TestReadErrorStopsTheStartAndKeepsTheFile(t *testing.T) {
	node, keys := newTestNode(t), identityKeys("member")
	node.addIdentityChecks(keys, node.now.Add(time.Hour).UnixMilli())
	if err := node.file.appendPart(&apiv1.ExceptionsPart{}); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{node.file.path, node.identities.file.path} {
		restore := unreadable.File(t, path)
		if err := node.open(); err == nil {
			t.Errorf("the node started without %s", filepath.Base(path))
		}
		restore()
	}
	node.mustOpen()
	if got := node.countValid(keys); got != len(keys) {
		t.Errorf("%d of %d identity checks are left", got, len(keys))
	}
}
