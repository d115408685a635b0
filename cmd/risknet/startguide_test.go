//go:build guides

package main

import (
	"context"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/internal/testkit/installed"
)

// TestGuideFromBacktestToEnforcement runs all pages of the guide in one shell, as a reader would.
func TestGuideFromBacktestToEnforcement(t *testing.T) {
	t.Parallel()
	installed.Require(t, "curl", "python3")
	var pages []guidePage
	for _, name := range guideSteps {
		path := tutorialPath(name)
		blocks := readBlocks(t, path)
		switch last := len(blocks) - 1; name {
		case "jobs":
			pages = append(pages, guidePage{path, blocks}, jobsWithMissingFiles)
		case "go-live": // its last block stops the nodes
			pages = append(pages, guidePage{path, blocks[:last]}, declineAboveLimit, guidePage{path, blocks[last:]})
		default:
			pages = append(pages, guidePage{path, blocks})
		}
	}
	followGuide(t, pages)
}

// jobsWithMissingFiles runs each scheduled job without its first input file. The job must fail, so
// that monitoring notices, but only after it has run its other commands.
var jobsWithMissingFiles = guidePage{"jobsWithMissingFiles", []guideBlock{
	{kind: "sh", text: `run_without() {
  local code=0
  mv "$1" missing
  sh -x "$2" > /dev/null 2> trace || code=$?
  mv missing "$1"
  echo "$2: exit $code after $(grep -c '^+ risknet' trace) of $(grep -c ^risknet "$2") commands"
}
run_without outcomes.csv hourly.sh
run_without blacklist.txt nightly.sh
`},
	{kind: "text", text: "hourly.sh: exit 1 after 2 of 2 commands\nnightly.sh: exit 1 after 2 of 2 commands\n"},
}}

// declineAboveLimit has enforce.py decline 2,500 yuan. That must leave a daily limit of 3,000 yuan untouched.
var declineAboveLimit = guidePage{"declineAboveLimit", []guideBlock{
	{kind: "sh", text: `add_rule() { risknet rules add --only-here --id "$1" --when "$2" --advice "$3" --reason 'Too much.' --no-trial --yes; }
add_rule large 'payment.amount > 200000' limit
add_rule daily 'payer.paid_amount_today + payment.amount > 300000' deny
`},
	{kind: "sh", text: `printf '%s\n' transaction_id,payer.phone,payee.merchant,amount \
  D-1,13905710031,0102/4713,250000 D-2,13905710031,0102/4713,90000 | python3 enforce.py
`},
	{kind: "text", text: "D-1 deny\nD-2 authorize 90000, settlement None\n"},
}}

func TestBacktestReference(t *testing.T) {
	t.Parallel()
	firstStep := tutorialPath(guideSteps[0])
	followGuide(t, []guidePage{
		{firstStep, readBlocks(t, firstStep)[:1]}, // generates the sample
		{backtestReference, readBlocks(t, backtestReference)},
	})
}

type guidePage struct {
	path   string
	blocks []guideBlock
}

// guideReplacements fills in the guide's placeholders, moves its ports to a range that no other test
// uses, and gives the Python library time on a busy machine.
var guideReplacements = strings.NewReplacer(
	"DECISION", `"$(last_printed_id decision)"`,
	"COMPLAINT", `"$(last_printed_id complaint)"`,
	"127.0.0.1:70", "127.0.0.1:141",
	"--dir founding", "--dir founding --raft 127.0.0.1:14101 --api 127.0.0.1:14102 --http 127.0.0.1:14103",
	`/payments"`, `/payments", deadline=60`,
	"from risknet import", "from risknet import _shadow\n_shadow._CLOSE_SECONDS = 60\nfrom risknet import",
)

// followGuide runs the pages in a new home directory. Every command must succeed, and print the
// output that its page shows, if it shows any.
func followGuide(t *testing.T, pages []guidePage) {
	t.Helper()
	var blocks []guideBlock
	for _, page := range pages {
		blocks = append(blocks, page.blocks...)
	}
	library, err := filepath.Abs("../../sdk/python")
	if err != nil {
		t.Fatal(err)
	}
	script := ". testdata/guidereader.sh\n" + guideReplacements.Replace(buildScript(blocks))
	ctx, cancel := context.WithTimeout(t.Context(), 3*await.Patience) // for all pages together
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-c", script)
	cmd.Env = append(cmd.Environ(), "HOME="+t.TempDir(), "PYTHONPATH="+library, "PYTHONDONTWRITEBYTECODE=1", "LC_ALL=C")
	out, err := runCommand(cmd)
	if err != nil {
		t.Fatalf("%v:\n%s", err, out)
	}
	t.Log(out)
	outputs := splitOutput(out, len(blocks))
	for _, page := range pages {
		compareWithPage(t, page.path, page.blocks, page.shownOutputs(outputs))
		outputs = outputs[len(page.blocks):]
	}
}

// shownOutputs returns the outputs of the page's blocks, with "" for those that the page omits.
func (p guidePage) shownOutputs(outputs []string) []string {
	shown := make([]string, len(p.blocks))
	for i, next := range p.blocks[1:] {
		if next.kind == "text" {
			shown[i] = outputs[i]
		}
	}
	return shown
}
