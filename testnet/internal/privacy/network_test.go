//go:build guides

package privacy

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/sys/timelimit"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules/industry"
	"github.com/risknet/risknet/testnet"
)

func TestMain(m *testing.M) {
	timelimit.Extend()
	m.Run()
}

// network has the nodes n1 to n3 of hub, member-1 and member-2. Only n1 votes. Their log is in dir.
type network struct {
	*testnet.Local
	t       *testing.T
	ctx     context.Context
	dir     string
	clients map[string]*client.Client
	counter int // for unique order numbers and merchants
}

func start(t *testing.T) *network {
	t.Parallel()
	n := &network{t: t, ctx: await.Context(t), dir: t.TempDir(), clients: map[string]*client.Client{}}
	log := must(os.Create(filepath.Join(n.dir, "log")))
	t.Cleanup(func() { _ = log.Close() })
	var err error
	n.Local, err = testnet.NewLocal(n.ctx, testnet.Options{
		Dir: filepath.Join(n.dir, "net"), Nodes: 3, Voters: 1, Rules: industry.Source, Now: time.Now(),
		Tune: func(cfg *config.Config) { cfg.FeedReaders = []string{"member-1"} },
	}, slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelDebug})))
	if n.Local != nil {
		t.Cleanup(func() { n.require(n.Stop()) })
	}
	n.require(err)
	for _, name := range []string{"hub", "member-1", "member-2"} {
		n.clients[name] = must(n.Client(name, ""))
		t.Cleanup(n.clients[name].Close)
	}
	return n
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func (n *network) require(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *network) author(institution string) *client.Author {
	return must(client.NewAuthor(n.ctx, n.clients[institution]))
}

// catchUp waits until all nodes have the longest ledger.
func (n *network) catchUp() {
	var size uint64
	for _, planned := range n.Plan.Nodes { // a follower can apply an entry before the leader does
		size = max(size, n.Node(planned.Name).Head().Size)
	}
	for _, planned := range n.Plan.Nodes {
		n.require(n.Node(planned.Name).AwaitSize(n.ctx, size))
	}
}

// report lists a merchant, and returns the reason if the record is rejected.
func (n *network) report(institution string, to client.Sender, merchant string, edit func(*client.Report)) (rejected string) {
	n.t.Helper()
	template := client.NewReport(risk.KindMerchant, time.Now())
	edit(&template)
	rows := must(template.OpenRows(strings.NewReader(merchant), time.Time{}, client.RowOptions{Format: client.FormatValues}))
	importer := &client.Importer{Template: template, To: to, Reject: func(r client.Reject) error {
		rejected = r.Reason
		return nil
	}}
	n.require(n.clients[institution].PrepareImport(n.ctx, importer, n.author(institution).Reporter))
	must(importer.Run(n.ctx, rows))
	n.catchUp()
	return rejected
}

// lift ends the listings of a merchant by member-1.
func (n *network) lift(merchant string, reason risk.LiftReason, note string) {
	for _, l := range must(n.clients["member-1"].Listings(n.ctx, risk.KindMerchant, merchant, 0)) {
		if l.EndedAtMs == 0 {
			must(client.Lift(n.ctx, n.author("member-1"), reason, note, must(risk.ParseItemID(l.Id))))
		}
	}
	n.catchUp()
}

// readFiles returns the contents of all files below dir, by path. It skips blocks of zeros, because a node
// preallocates its files.
func readFiles(dir string) map[string][]byte {
	files := map[string][]byte{}
	block, zeros := make([]byte, 1<<16), make([]byte, 1<<16)
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		file := must(os.Open(path))
		defer file.Close()
		for {
			size, err := file.Read(block)
			if errors.Is(err, io.EOF) {
				return nil
			} else if err != nil {
				return err
			}
			if !bytes.Equal(block[:size], zeros[:size]) {
				files[path] = append(files[path], block[:size]...)
			}
		}
	})
	return must(files, err)
}

func pathsWith(files map[string][]byte, text string) (paths []string) {
	for path, data := range files {
		if bytes.Contains(data, []byte(text)) {
			paths = append(paths, path)
		}
	}
	return paths
}
