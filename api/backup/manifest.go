// Package backup reads and writes backups of a node: its shared state, and its institution's own data.
//
// A backup is a manifest and the parts that it lists. Each part has a SHA-256 checksum in the manifest.
// The state is one part, an archive of package store. Each kind of own data has streams, and a stream is
// the concatenation of its parts. Only the kind knows what the bytes mean.
//
// A backup in a file is a ZIP archive without compression:
//
//	parts/NUMBER
//	backup.json
//
// A folder holds many backups of one node, which share their parts. No file ever changes. A manifest
// is written after its parts, so a backup that has a manifest is complete.
//
//	parts/SHA256
//	NUMBER-TIME.json
//
// A bare archive of package store is a backup too. It has no own data.
package backup

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"regexp"
	"sync"

	"github.com/risknet/risknet/internal/problem"
)

// formatVersion is the version of the manifest. A new kind of own data needs no new version.
const formatVersion = 1

// Manifest describes one backup. Times are Unix milliseconds.
type Manifest struct {
	Format int `json:"format"`
	Origin
	State         Part   `json:"state"`
	StateMadeAtMs int64  `json:"state_made_at_ms"`
	Kinds         []Kind `json:"kinds"`
	// HourlyRoot is set if the state is an hourly copy, which [Folder.Prune] may remove early. It is the
	// ledger's root just before the copy was made.
	HourlyRoot string `json:"hourly_root,omitempty"`
}

// Origin says where and when own data were saved. See apiv1.OwnDataOrigin for its fields.
type Origin struct {
	Network     string `json:"network"`
	Institution string `json:"institution"`
	Node        string `json:"node"`
	Generation  string `json:"generation"`
	MadeAtMs    int64  `json:"made_at_ms"`
	LostAtMs    int64  `json:"lost_at_ms,omitempty"`
	IsLossOpen  bool   `json:"is_loss_open,omitempty"`
}

// Kind is one kind of own data. See apiv1.OwnDataKind for its fields.
type Kind struct {
	Name        string   `json:"name"`
	Count       int64    `json:"count"`
	IsCopied    bool     `json:"is_copied,omitempty"`
	IsAuxiliary bool     `json:"is_auxiliary,omitempty"`
	Streams     []Stream `json:"streams,omitempty"`
}

// Stream is a sequence of bytes. A restore writes it to a file of the same name.
type Stream struct {
	Name  string `json:"name"`
	Parts []Part `json:"parts,omitempty"`
}

// Part is one file of a backup. End and Mark are those of apiv1.OwnDataStream.
type Part struct {
	File   string `json:"file,omitempty"` // empty if the checksum is the name
	SHA256 string `json:"sha256"`
	Bytes  int64  `json:"bytes"`
	End    uint64 `json:"end,omitempty"`
	Mark   string `json:"mark,omitempty"`
}

const partsDir = "parts"

// path returns the part's name within the backup.
func (p *Part) path() string {
	if p.File != "" {
		return partsDir + "/" + p.File
	}
	return partsDir + "/" + p.SHA256
}

// Bytes returns the size of the kind.
func (k *Kind) Bytes() (bytes int64) {
	for _, stream := range k.Streams {
		for _, part := range stream.Parts {
			bytes += part.Bytes
		}
	}
	return bytes
}

// ownParts returns the parts of all own data.
func (m *Manifest) ownParts() (parts []Part) {
	for _, kind := range m.Kinds {
		for _, stream := range kind.Streams {
			parts = append(parts, stream.Parts...)
		}
	}
	return parts
}

// envelope is the content of a manifest's file.
type envelope struct {
	SHA256 string          `json:"sha256"` // of Backup
	Backup json.RawMessage `json:"risknet_backup"`
}

func checksum(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

// Encode returns the content of the manifest's file.
func (m *Manifest) Encode() ([]byte, error) {
	if err := m.validate(); err != nil {
		return nil, err
	}
	data, err := json.Marshal(m)
	if err != nil {
		return nil, err
	}
	return json.Marshal(envelope{checksum(data), data})
}

// DecodeManifest is the inverse of [Manifest.Encode].
func DecodeManifest(data []byte) (*Manifest, error) {
	var outer envelope
	if json.Unmarshal(data, &outer) != nil || outer.SHA256 != checksum(outer.Backup) {
		return nil, problem.Errorf("its manifest is damaged")
	}
	m := &Manifest{}
	err := json.Unmarshal(outer.Backup, m)
	if m.Format > formatVersion {
		return nil, problem.Errorf("it has format %d, which needs a newer release of risknet", m.Format)
	}
	if err != nil {
		return nil, problem.Errorf("its manifest is damaged")
	}
	return m, m.validate()
}

// Names become paths, so they must not lead out of their directory.
var (
	plainName = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^[a-z0-9][a-z0-9._-]{0,99}$`)
	})
	streamName = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^([a-z0-9-]{1,40}/)?[a-z0-9][a-z0-9._-]{0,99}$`)
	})
	hexSHA256 = regexp.MustCompile(`^[0-9a-f]{64}$`)
)

func (m *Manifest) validate() error {
	isSeen := map[string]bool{}
	for _, kind := range m.Kinds {
		if !plainName().MatchString(kind.Name) || isSeen[kind.Name] {
			return problem.Errorf("its manifest has an invalid or repeated kind %.40q", kind.Name)
		}
		isSeen[kind.Name] = true
		for _, stream := range kind.Streams {
			name := kind.Name + "/" + stream.Name
			if !streamName().MatchString(stream.Name) || isSeen[name] {
				return problem.Errorf("its manifest has an invalid or repeated stream %.80q", name)
			}
			isSeen[name] = true
		}
	}
	for _, part := range append(m.ownParts(), m.State) {
		hasValidName := part.File == "" || plainName().MatchString(part.File)
		if !hasValidName || !hexSHA256.MatchString(part.SHA256) || part.Bytes < 0 {
			return problem.Errorf("its manifest has an invalid part %.80q", part.path())
		}
	}
	return nil
}
