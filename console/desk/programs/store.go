package programs

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/risk"
)

// record is one report of a program. Its file is named after a hash of the program and its key, which
// may be an identifier.
type record struct {
	id string
	// Digest and Subjects tell a retry from another report with the same key.
	Digest      string           `json:"digest"` // of the request without its identifiers
	Subjects    []*apiv1.Subject `json:"subjects"`
	ExpiresAtMs int64            `json:"expires_at_ms"`
	LeftOut     []string         `json:"left_out,omitempty"` // kinds of the subjects that had been cleared
	Report      *command         `json:"report"`
	Lift        *command         `json:"lift,omitempty"`

	// See twins.go. A record has either a Report and TwinIDs, or Listings.
	TwinIDs  []string `json:"twin_ids,omitempty"`
	Listings []string `json:"listings,omitempty"`
}

// command is on disk before it is sent. It has the signed bytes until it has the network's answer.
type command struct {
	Signed  []byte `json:"signed,omitempty"`
	Outcome string `json:"outcome,omitempty"`
	Listing string `json:"listing,omitempty"`
	Size    uint64 `json:"size,omitempty"`
}

func (c *command) isPending() bool { return c.Outcome == "" }

func hashOf(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:16])
}

const extension = ".json"

func (s *Service) path(id string) string { return filepath.Join(s.Dir, id+extension) }

// load returns a record without a Report if there is none.
func (s *Service) load(id string) (*record, error) {
	r := &record{id: id}
	text, err := os.ReadFile(s.path(id))
	if errors.Is(err, fs.ErrNotExist) {
		return r, nil
	}
	if err == nil {
		err = json.Unmarshal(text, r)
	}
	return r, s.diskError(id, err)
}

// save removes a record that is empty.
func (s *Service) save(r *record) error {
	if r.Report == nil && r.Listings == nil {
		return s.diskError(r.id, os.Remove(s.path(r.id)))
	}
	text, err := json.Marshal(r)
	if err == nil {
		err = durable.ReplaceFile(s.path(r.id), text)
	}
	return s.diskError(r.id, err)
}

func (s *Service) diskError(id string, err error) error {
	if err == nil {
		return nil
	}
	s.Log.Error("cannot use the file of a report", "file", s.path(id), "error", err)
	return problem.NotNow.Errorf("desk: cannot use its file for this report; check the desk's log, then send the same request again")
}

// Prune removes the records of listings that the nodes have deleted by now.
func (s *Service) Prune(nowMillis int64) error {
	names, err := fs.Glob(os.DirFS(s.Dir), "*"+extension)
	for _, name := range names {
		r, loadErr := s.load(name[:len(name)-len(extension)])
		if loadErr == nil && r.ExpiresAtMs+risk.RetentionMillis < nowMillis {
			err = errors.Join(err, os.Remove(s.path(r.id)))
		}
	}
	return err
}
