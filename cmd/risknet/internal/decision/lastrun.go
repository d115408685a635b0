package decision

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/payment/payers"
	"github.com/risknet/risknet/internal/sys/wallclock"
)

const (
	// A run below both of these limits takes seconds anyway, and always prints its preview.
	largeFileBytes = 16 << 20
	manyFindings   = 1000
	// maxSkipped bounds the delay of changes that need neither a finding nor a ledger entry, such as a new payer
	// who makes us a witness.
	maxSkipped = 6 * time.Hour
)

// reportRun describes a successful "decision report", so that a run with the same inputs can be skipped. It is
// only a cache: after any error, the command does its full work.
type reportRun struct {
	Inputs     string    `json:"inputs"` // a digest of the flags, the file and the findings
	LedgerRoot []byte    `json:"ledger_root"`
	StartedAt  time.Time `json:"started_at"`
	Frauds     int       `json:"frauds"`

	path string
	// isUpToDate is set if the run had seen the whole ledger when it began to send.
	isUpToDate bool
}

// describeRun returns nil for a run that is never skipped.
func describeRun(cmd *cobra.Command, o *fraudReportOptions, c *client.Client) *reportRun {
	info, err := os.Stat(o.file)
	if err != nil || o.file == "-" || !info.Mode().IsRegular() || o.dryRun || !o.yes || cli.WritesDraft(cmd) {
		return nil
	}
	dir, err := os.UserCacheDir()
	if err != nil {
		return nil
	}
	findings, ok := listFindings(cmd.Context(), c)
	if !ok || info.Size() < largeFileBytes && len(findings) < manyFindings {
		return nil
	}
	run := &reportRun{StartedAt: wallclock.Now(), LedgerRoot: readLedgerRoot(cmd.Context(), c)}
	if run.Inputs, err = digestInputs(cmd, o.file, findings); err != nil || len(run.LedgerRoot) == 0 {
		return nil
	}
	job := sha256.Sum256(fmt.Append(nil, c.Profile().Reporter, o.subjects))
	run.path = filepath.Join(dir, "risknet", fmt.Sprintf("report-%x.json", job[:8]))
	return run
}

// listFindings returns a sorted line for each check that is confirmed as fraud.
func listFindings(ctx context.Context, c *client.Client) (lines []string, ok bool) {
	search := payers.Search{Node: c}
	checks, err := search.FraudChecks(ctx, &apiv1.ListDecisionsRequest{})
	for _, d := range checks {
		lines = append(lines, fmt.Sprintln(d.Id, len(d.Outcomes), d.LastFinding().GetAtMs()))
	}
	slices.Sort(lines)
	return lines, err == nil && len(search.Unreachable) == 0
}

func digestInputs(cmd *cobra.Command, path string, findings []string) (string, error) {
	file, _, _, err := cli.OpenInput(cmd, path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	digest := sha256.New()
	fmt.Fprintln(digest, client.ZoneName(time.Local), findings)
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) { fmt.Fprintln(digest, f.Name, f.Changed, f.Value) })
	_, err = io.Copy(digest, file)
	return hex.EncodeToString(digest.Sum(nil)), err
}

// readLedgerRoot returns nil after an error.
func readLedgerRoot(ctx context.Context, c *client.Client) []byte {
	network, _ := c.Network(ctx)
	return network.GetHead().GetRoot()
}

// findRepeated returns the last run if r would repeat it, or nil.
func (r *reportRun) findRepeated() *reportRun {
	if r == nil {
		return nil
	}
	var last reportRun
	if data, err := os.ReadFile(r.path); err != nil || json.Unmarshal(data, &last) != nil {
		return nil
	}
	age := r.StartedAt.Sub(last.StartedAt)
	if last.Inputs != r.Inputs || !slices.Equal(last.LedgerRoot, r.LedgerRoot) || age < 0 || age >= maxSkipped {
		return nil
	}
	return &last
}

func (r *reportRun) printUnchanged(cmd *cobra.Command) error {
	cli.Note(cmd, "nothing has changed since the last run, so the file was not read again; add --dry-run to see each subject")
	out := &fraudReportJSON{Frauds: r.Frauds, Subjects: []fraudSubjectJSON{}, NotInFile: []string{}, IsUnchanged: true}
	return cli.Emit(cmd, out, func(w io.Writer) { printFrauds(w, out, 0) })
}

// finishReading must be called before the run sends anything. Entries that arrived while it read the file need
// another full run.
func (r *reportRun) finishReading(ctx context.Context, c *client.Client) {
	if r != nil {
		r.isUpToDate = slices.Equal(r.LedgerRoot, readLedgerRoot(ctx, c))
	}
}

// save records a run that has sent everything, unless it deferred reports because a node was unreachable.
func (r *reportRun) save(ctx context.Context, finder *client.FraudFinder, out *fraudReportJSON) {
	if r == nil || len(finder.Unreachable()) > 0 {
		return
	}
	r.Frauds = out.Frauds
	if hasSent := out.Import != nil || len(out.Witnessed) > 0; hasSent && r.isUpToDate {
		r.LedgerRoot = readLedgerRoot(ctx, finder.Client) // with our own reports
	}
	if data, err := json.Marshal(r); err == nil && os.MkdirAll(filepath.Dir(r.path), 0o700) == nil {
		_ = os.WriteFile(r.path, data, 0o600)
	}
}
