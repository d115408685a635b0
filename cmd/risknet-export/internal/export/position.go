package export

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/durable"
)

const (
	// maxGaps is how many of a node's gaps the file keeps.
	maxGaps = 100
	// nodeLeft is the cause of a gap that no feed reports.
	nodeLeft = "node_left"
)

// Position says how far the target has a node's records. It is stored, so its fields must stay readable.
type Position struct {
	Cursor          string `json:"cursor"`
	CompleteUntilMs int64  `json:"complete_until_ms"`
	HasLeft         bool   `json:"left,omitempty"` // the network has removed the node
	Gaps            []Gap  `json:"gaps,omitempty"` // the latest, oldest first
	// IDs has the short ids of the nodes with this name. An outcome may come long after their removal.
	IDs []string `json:"ids,omitempty"`
}

// Gap is an apiv1.FeedGap, for people.
type Gap struct {
	NoticedAt time.Time `json:"noticed_at"`
	From      time.Time `json:"from"`
	To        time.Time `json:"to"`
	Cause     string    `json:"cause"`
	Count     uint64    `json:"count,omitempty"`
	Perhaps   bool      `json:"perhaps,omitempty"`
}

func gapOf(fed *apiv1.FeedGap, now time.Time) Gap {
	return Gap{
		NoticedAt: now.UTC().Truncate(time.Millisecond), Cause: fed.Cause, Count: fed.Count, Perhaps: fed.Perhaps,
		From: time.UnixMilli(fed.FromMs).UTC(), To: time.UnixMilli(fed.ToMs).UTC(),
	}
}

// joinGaps makes one gap of an event that has hit several of a node's logs.
func joinGaps(gaps []*apiv1.FeedGap) (joined []*apiv1.FeedGap) {
	for _, gap := range gaps {
		i := slices.IndexFunc(joined, func(other *apiv1.FeedGap) bool {
			return other.Cause == gap.Cause && other.FromMs <= gap.ToMs && gap.FromMs <= other.ToMs
		})
		if i < 0 {
			joined = append(joined, gap)
			continue
		}
		joined[i].FromMs = min(joined[i].FromMs, gap.FromMs)
		joined[i].ToMs = max(joined[i].ToMs, gap.ToMs)
		joined[i].Count += gap.Count
	}
	return joined
}

func (p *Position) addGap(gap Gap) {
	kept := p.Gaps[max(0, len(p.Gaps)-maxGaps+1):]
	p.Gaps = append(slices.Clone(kept), gap) // the saved position shares the old slice
}

// Positions is the file with the position at each node. It is safe for concurrent use.
type Positions struct {
	path  string
	mu    sync.Mutex
	nodes map[string]Position
}

type positionsFile struct {
	Nodes map[string]Position `json:"nodes"`
}

// OpenPositions reads the file, if it exists.
func OpenPositions(path string) (*Positions, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return &Positions{path: path, nodes: map[string]Position{}}, nil
	}
	if err != nil {
		return nil, fmt.Errorf("dir: %w; make the user who runs the exporter the owner of the directory and its files", err)
	}
	var file positionsFile
	if json.Unmarshal(text, &file) != nil || file.Nodes == nil {
		return nil, fmt.Errorf("dir: %s is damaged; delete it to re-export everything that the nodes still store", path)
	}
	return &Positions{path: path, nodes: file.Nodes}, nil
}

// All returns the saved positions by node.
func (p *Positions) All() map[string]Position {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.nodes)
}

// Save replaces the file.
func (p *Positions) Save(nodes map[string]Position) error {
	text, err := json.MarshalIndent(positionsFile{nodes}, "", "  ")
	if err != nil {
		return err
	}
	if err := durable.ReplaceFile(p.path, append(text, '\n')); err != nil {
		return fmt.Errorf("dir: %w", err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.nodes = maps.Clone(nodes)
	return nil
}
