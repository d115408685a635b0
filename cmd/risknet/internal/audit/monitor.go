package audit

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/risk"
)

type alarmJSON struct {
	Alarm    string   `json:"alarm"`
	Accused  []string `json:"accused,omitempty"`
	Evidence string   `json:"evidence,omitempty"`
	Leaf     string   `json:"leaf_file,omitempty"`
	Time     string   `json:"time"`
}

type monitorOptions struct {
	once            bool
	every, duration cli.DurationValue
	evidenceDir     string
	outbox          string
	otherOutboxes   []string
	stateDir        string
}

func newAuditMonitorCommand() *cobra.Command {
	o := monitorOptions{every: cli.DurationValue(time.Second)}
	cmd := &cobra.Command{
		Use:   "monitor [--once] [--keep DIR] [--evidence DIR]",
		Short: "Watch for changes to past ledger entries, and for misuse of your signing keys",
		Long: `Keep a copy of the ledger, and check every second that:
  - past entries have not changed, and the result of every command is correct
  - all nodes show the same ledger
  - the entries have correct timestamps
  - every command that a node has accepted from you is in the ledger
  - nobody else signs commands in your institution's name

The last two checks need an outbox, which is a file that records the commands you send. Set
"outbox" in your profile to the path of that file.

With --keep, the monitor saves its copy of the ledger in a directory. After a restart, it reads only
the new entries, and detects whether old entries were changed while it was stopped. You can use the
same directory as for "risknet audit verify --keep". Anyone who can write to the directory can
deceive the monitor, so protect it. The directory takes as much disk space as the ledger.

Each alarm is printed once. If the problem can be proven to a third party, the monitor also writes
an evidence file of up to 10 KiB. Anyone can verify that file offline with "risknet audit evidence".
The exit code is 1 if there was an alarm, or if no check could be completed.

If another node cannot be reached, that is not an alarm. The monitor says so once, and tries again
at every check. Its last line marks any nodes that were missed in the latest round as NOT CHECKED.`,
		Example: "  risknet --profile acme.yaml audit monitor --keep /var/lib/audit --evidence evidence\n  risknet --profile acme.yaml audit monitor --once -o ndjson",
		Args:    cobra.NoArgs,
	}
	flags := cmd.Flags()
	flags.BoolVar(&o.once, "once", false, "check once and exit")
	flags.Var(&o.every, "every", "time between two checks")
	flags.Var(&o.duration, "for", "exit after this time, such as 1h; 0s runs until interrupted")
	flags.StringVar(&o.stateDir, "keep", "",
		"save the copy of the ledger in this `directory`, and continue from it after a restart")
	flags.StringVar(&o.evidenceDir, "evidence", "evidence", "`directory` for evidence files")
	flags.StringVar(&o.outbox, "outbox", "",
		"`file` that records the commands you have sent (default: \"outbox\" in the profile)")
	flags.StringArrayVar(&o.otherOutboxes, "also-outbox", nil,
		"outbox `file` of another program that signs for you, such as the desk; may be repeated")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if o.every < cli.DurationValue(10*time.Millisecond) {
			return cli.Usagef("every: %s is too short; use 10ms or more", &o.every)
		}
		if o.duration < 0 {
			cli.Note(cmd, "warning: for: a negative duration is ignored; use a duration such as 1h")
		}
		if err := validateDirectory("keep", o.stateDir); err != nil {
			return err
		}
		if err := validateDirectory("evidence", o.evidenceDir); err != nil {
			cli.Note(cmd, "warning: %v", err) // the directory is needed only after an alarm
		}
		a, err := openAudit(cmd)
		if err != nil {
			return err
		}
		defer a.log.Close()
		m, err := a.newMonitor(o.outbox, o.otherOutboxes)
		if err != nil {
			return err
		}
		audit.LimitMemory()
		m.Keep = o.stateDir
		m.KeyNames = shared.KeyNames(cmd)
		if m.Outbox == nil {
			cli.Note(cmd, "profile: \"outbox\" or \"reporter\" is not set, so the monitor cannot detect lost commands or commands that others sign in your name")
		}
		return errors.Join(a.watch(cmd, m, o), m.Close())
	}
	return cmd
}

func (a *auditor) newMonitor(outbox string, others []string) (*audit.Monitor, error) {
	m := &audit.Monitor{Log: a.log, Network: a.Network, Nodes: audit.Network{TLS: a.tls}}
	outboxes, err := a.chooseOutboxes(outbox, others)
	if err != nil {
		return nil, err
	}
	if len(outboxes) == 0 || a.Profile.Reporter == "" {
		return m, nil
	}
	reporter, err := risk.ParseID(a.Profile.Reporter)
	if err != nil {
		return nil, err
	}
	m.Reporter = reporter
	m.Outbox = func() (map[risk.Hash]*client.Sent, error) { return readOutboxes(outboxes) }
	return m, nil
}

// renewCA replaces the monitor's CA if the profile's CA file has changed. It ignores files that cannot be
// used, because somebody may be replacing them at that moment.
func (a *auditor) renewCA(m *audit.Monitor) {
	config, err := a.Profile.TLS()
	if err != nil || config.RootCAs.Equal(a.tls.RootCAs) {
		return
	}
	a.tls = config
	m.Nodes = audit.Network{TLS: config}
	a.log.SetTLSConfig(config)
}

// isAlarmError reports whether the monitor also raises an alarm for an error of a poll.
func isAlarmError(err error) bool {
	_, isBadLeaf := errors.AsType[*audit.BadLeaf](err)
	_, isBadTile := errors.AsType[*audit.BadTile](err)
	return isBadLeaf || isBadTile
}

// watch polls the monitor and reports alarms until o.duration has elapsed or the user interrupts it.
// With --once, it polls only once. An unreachable network is not an alarm: watch prints the error and
// retries. If no poll succeeds, it returns the last error.
func (a *auditor) watch(cmd *cobra.Command, m *audit.Monitor, o monitorOptions) error {
	ctx := cmd.Context()
	var end <-chan time.Time
	if o.duration > 0 {
		end = time.After(time.Duration(o.duration))
	}
	out, format := cli.NewRowWriter(cmd), ""
	format, _ = cli.FormatOf(cmd)
	alarmCount := 0
	var lastErr error
	hasSucceeded := false
	var unchecked []audit.UncheckedNode
	tick := time.NewTicker(time.Duration(o.every))
	defer tick.Stop()
	for isOver := false; !isOver; {
		a.renewCA(m)
		alarms, err := m.Poll(ctx)
		for _, alarm := range alarms {
			alarmCount++
			if err := reportAlarm(cmd, out, format, alarm, o.evidenceDir); err != nil {
				return err
			}
		}
		noteUncheckedChanges(cmd, unchecked, m.Unchecked())
		unchecked = m.Unchecked()
		isReportedAsAlarm := len(alarms) > 0 && isAlarmError(err)
		if err != nil && !isReportedAsAlarm && !o.once && ctx.Err() == nil && (lastErr == nil || err.Error() != lastErr.Error()) {
			cli.Note(cmd, "could not complete the check, and will try again: %v", err)
		}
		lastErr, hasSucceeded = err, hasSucceeded || err == nil
		if o.once {
			break
		}
		select {
		case <-tick.C:
		case <-end:
			isOver = true
		case <-ctx.Done():
			isOver = true
		}
	}
	if format != "human" {
		if err := out.Finish(nil); err != nil {
			return err
		}
	}
	return summarizeWatch(cmd, m, alarmCount, hasSucceeded, lastErr)
}

// summarizeWatch prints the monitor's last line, or returns it as an error. hasSucceeded reports
// whether any poll was completed, and lastErr is the error of the last poll.
func summarizeWatch(cmd *cobra.Command, m *audit.Monitor, alarmCount int, hasSucceeded bool, lastErr error) error {
	isIncomplete := lastErr != nil && cmd.Context().Err() == nil
	hasUnchecked := len(m.Unchecked()) > 0
	unchecked := uncheckedText(m.Unchecked())
	entryCount := cli.FormatCount(int(m.Size()))
	switch {
	case alarmCount > 0 && hasUnchecked:
		return problem.Errorf("audit: %s, and %s", i18n.Count(alarmCount, "alarm"), unchecked)
	case alarmCount > 0:
		return problem.Errorf("{alarms}audit: %s", i18n.Count(alarmCount, "alarm"))
	case !hasSucceeded:
		if stateErr, ok := errors.AsType[*audit.SavedStateError](lastErr); ok {
			return problem.Errorf("keep: %w; remove the --keep directory, so that the monitor reads the ledger from the start", stateErr)
		}
		return problem.Errorf("audit: no check could be completed: %w", lastErr)
	case isIncomplete && hasUnchecked:
		cli.Note(cmd, "read %s ledger entries and found no problems in them, but the last check could not be completed, and %s",
			entryCount, unchecked)
		return nil
	case isIncomplete:
		cli.Note(cmd, "read %s ledger entries and found no problems in them, but the last check could not be completed",
			entryCount)
		return nil
	case hasUnchecked:
		cli.Note(cmd, "read %s ledger entries and found no problems in them, but %s", entryCount, unchecked)
		return nil
	}
	cli.Note(cmd, "read %s ledger entries; no problems found", entryCount)
	return nil
}

// uncheckedText names the nodes that the monitor could not compare.
func uncheckedText(nodes []audit.UncheckedNode) i18n.Text {
	var names i18n.List
	for _, n := range nodes {
		names = append(names, i18n.Textf("{node of institution}%s of %s", n.Name, n.Institution))
	}
	if len(names) == 1 {
		return i18n.Textf("1 node was NOT CHECKED: %s", names)
	}
	return i18n.Textf("%d nodes were NOT CHECKED: %s", len(names), names)
}

// noteUncheckedChanges prints a line for each node that became unchecked between two polls, and for
// each node that is no longer unchecked.
func noteUncheckedChanges(cmd *cobra.Command, before, now []audit.UncheckedNode) {
	contains := func(nodes []audit.UncheckedNode, name string) bool {
		return slices.ContainsFunc(nodes, func(n audit.UncheckedNode) bool { return n.Name == name })
	}
	for _, n := range now {
		if !contains(before, n.Name) {
			cli.Note(cmd, "could not check node %s of %s: %s", n.Name, n.Institution, textform.OneLine(cli.Tr("%v", n.Err)))
		}
	}
	for _, n := range before {
		if !contains(now, n.Name) {
			cli.Note(cmd, "node %s of %s is being checked again", n.Name, n.Institution)
		}
	}
}

// reportAlarm writes the evidence to files before it prints the alarm.
func reportAlarm(cmd *cobra.Command, out *cli.RowWriter, format string, alarm audit.Alarm, dir string) error {
	now := wallclock.Now().UTC()
	row := alarmJSON{Alarm: alarm.Text, Accused: alarm.Accused, Time: now.Format(time.RFC3339)}
	if len(alarm.Evidence) > 0 {
		name := filepath.Join(dir, now.Format("20060102T150405.000000000Z"))
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return fmt.Errorf("evidence: %w", err)
		}
		row.Evidence = name + ".json"
		if err := os.WriteFile(row.Evidence, alarm.Evidence, 0o644); err != nil {
			return fmt.Errorf("evidence: %w", err)
		}
		if len(alarm.Leaf) > 0 {
			row.Leaf = name + ".leaf"
			if err := os.WriteFile(row.Leaf, alarm.Leaf, 0o644); err != nil {
				return fmt.Errorf("evidence: %w", err)
			}
		}
	}
	if format != "human" {
		return errors.Join(out.Write(row), out.Flush(true))
	}
	text := cli.Tr("ALARM: %s", i18n.Pair(alarm.Text, alarm.Chinese()))
	if row.Evidence != "" {
		text = cli.Tr("%s\n  evidence: %s", text, row.Evidence)
	}
	_, err := fmt.Fprintln(cmd.OutOrStdout(), text)
	return err
}

type findingJSON struct {
	Kind    string   `json:"kind"`
	Accused []string `json:"accused"`
	Text    string   `json:"text"`
	OK      bool     `json:"ok"`
}

func newAuditEvidenceCommand() *cobra.Command {
	var network, leafFile string
	cmd := &cobra.Command{
		Use:   "evidence FILE [--network ID]",
		Short: "Verify an evidence file from \"risknet audit monitor\", without contacting a node",
		Long: `Verify an evidence file that "risknet audit monitor" has written. The command does not contact any
node. It prints what the evidence proves, and who is accused.

You need to trust only the id of the network. The id is the hash of the network's first command,
and that command lists the hub's keys. The hub's signatures then prove which keys belong to the
accused nodes.`,
		Example: "  risknet audit evidence evidence/20260301T101500Z.json --network a9bf536a…\n  risknet --profile auditor.yaml audit evidence broken.json -o json",
		Args:    cobra.ExactArgs(1),
	}
	cmd.Flags().StringVar(&network, "network", "", "`id` of the network (default: \"network\" in the profile)")
	cmd.Flags().StringVar(&leafFile, "leaf", "",
		"the .leaf `file` that the monitor wrote next to the evidence file, if a ledger entry was too large to include")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		id, err := networkIDFromFlagOrProfile(cmd, network)
		if err != nil {
			return err
		}
		data, err := os.ReadFile(args[0])
		if err != nil {
			return problem.Errorf("evidence: %w; specify a .json file written by `risknet audit monitor`", err)
		}
		var leaf []byte
		if leafFile != "" {
			if leaf, err = os.ReadFile(leafFile); err != nil {
				return problem.Errorf("leaf: %w; specify the .leaf file that the monitor wrote next to the evidence file", err)
			}
		}
		finding, err := audit.VerifyEvidence(data, id, leaf)
		if err != nil {
			return err
		}
		out := findingJSON{string(finding.Kind), finding.Accused, finding.Text, true}
		return cli.Emit(cmd, out, func(w io.Writer) {
			cli.Printf(w, "the evidence is valid: %s\naccused: %s\n",
				i18n.Pair(finding.Text, finding.Chinese()), strings.Join(out.Accused, ", "))
		})
	}
	return cmd
}

func networkIDFromFlagOrProfile(cmd *cobra.Command, text string) (risk.Hash, error) {
	if text == "" {
		path, _ := cmd.Flags().GetString("profile")
		if path == "" {
			return risk.Hash{}, cli.Usagef("network: required; use --network, or a profile that sets network")
		}
		profile, err := client.LoadProfile(path)
		if err != nil {
			return risk.Hash{}, err
		}
		text = profile.Network
		if text == "" {
			return risk.Hash{}, cli.Usagef("network: required; use --network, or set network in the profile")
		}
	}
	id, err := risk.ParseHash(text)
	if err != nil {
		return risk.Hash{}, cli.Usagef("network: %v; use the full network id, as shown under \"network\" in a profile", err)
	}
	return id, nil
}
