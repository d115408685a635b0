package list

import (
	"bytes"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/usecase"
)

// skippedRemovalJSON is a record of the file whose subject was not lifted.
type skippedRemovalJSON struct {
	Line     int      `json:"line"`
	Subject  string   `json:"subject"` // personal numbers are masked
	Reason   string   `json:"reason"`
	Listings []string `json:"listings,omitempty"` // your listings that stay
}

// readRemovalFile reads the file of `list lift --kind KIND --file FILE`.
func (o *liftOptions) readRemovalFile(cmd *cobra.Command) (*usecase.Input, error) {
	options, err := o.table.Options()
	if err != nil {
		return nil, err
	}
	file, _, _, err := cli.OpenInput(cmd, o.listings.File)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	content, err := io.ReadAll(file)
	open := func() (io.Reader, error) { return bytes.NewReader(content), nil }
	return &usecase.Input{Open: open, Options: options}, err
}

// confirmRemovals names the skipped records, and previews the others by origin and risk type. Unlike other lifts,
// a script needs --yes, because the file may have been meant for another command.
func (o *liftOptions) confirmRemovals(cmd *cobra.Command, plan *usecase.LiftPlan) error {
	cli.NoteTable(cmd, plan.Rows) // an unused column may say which rows are removed
	for _, skipped := range plan.Skipped {
		reason := skipped.Reason
		if len(skipped.Listings) > 0 {
			reason = i18n.Textf("%s; to lift a listing anyway, pass its id: %s", reason, strings.Join(skipped.Listings, ", "))
		}
		cli.Note(cmd, "skipped line %d (%s): %s", skipped.Line, textform.OneLine(skipped.Subject), reason)
	}
	if len(plan.Listings) == 0 {
		return problem.Errorf("file: nothing was lifted, because every record was skipped; see the reasons above")
	}
	codes := map[string]client.CodeCount{}
	for _, l := range plan.Listings {
		origin := strings.TrimSuffix(l.Origin+":"+l.OriginRef, ":")
		if codes[origin] == nil {
			codes[origin] = client.CodeCount{}
		}
		codes[origin][uint16(l.Code)]++
	}
	for _, origin := range slices.Sorted(maps.Keys(codes)) {
		cli.Note(cmd, "%s with the origin %s%s", i18n.Count(codes[origin].Total(), "listing"), origin, codesText(codes[origin]))
	}
	return askToLift(cmd, o.yes, plan)
}
