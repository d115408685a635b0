package auditor

import (
	"net/http"
	"strconv"
	"strings"

	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/risk"
)

// entryView is the detail page of one ledger entry.
type entryView struct {
	entryRow
	Command, Proposer string
	Signers           []signerRow
	Items             []itemRow
}

// signerRow is a key that signed an entry.
type signerRow struct{ Institution, Key, KeyName string }

type itemRow struct {
	Item            int
	Result, Listing string
}

// entryPage shows an entry, such as ledger/41. It also serves the entry's items as ledger/41.csv,
// and its proof as ledger/41.json.
func (h *Handlers) entryPage(pc *web.Page) error {
	text := pc.PathValue("entry")
	digits, extension, _ := strings.Cut(text, ".")
	index, err := strconv.ParseUint(digits, 10, 64)
	if err != nil || extension != "" && extension != "csv" && extension != "json" {
		return web.ErrPageNotFound
	}
	ledger, err := h.openLedger()
	if err != nil {
		return err
	}
	defer ledger.Close()
	if extension == "json" {
		data, err := ledger.Prove(pc.Context(), index)
		if err != nil {
			return err
		}
		return pc.SendFile("proof-of-entry-"+digits+".json", data)
	}
	checkpoint, err := ledger.Checkpoint(pc.Context())
	if err != nil {
		return err
	}
	line, err := ledger.Entry(pc.Context(), checkpoint, index)
	if err != nil {
		return err
	}
	items := newItemRows(pc.Locale, line)
	if extension == "csv" {
		table := web.NewTable(pc, "ledger/"+digits, items)
		table.AddColumn("Item", func(i itemRow) string { return web.NumberCell(i.Item) })
		table.AddColumn("Result", func(i itemRow) string { return i.Result })
		table.AddColumn("Listing", func(i itemRow) string { return web.IDCell(i.Listing) })
		return table.SendCSV("entry-" + digits)
	}
	reporterNames, err := h.LoadNames(pc)
	if err != nil {
		return err
	}
	narrator := h.newNarrator(pc.Locale, reporterNames)
	page := &entryView{
		entryRow: newEntryRow(pc, line, narrator),
		Command:  line.Command.String(),
		Proposer: h.nodeName(pc, ledger, line.Proposer),
		Items:    items,
	}
	for _, s := range line.Signers {
		page.Signers = append(page.Signers, signerRow{reporterNames.DisplayName(s.Reporter.String()), s.Key.String(), narrator.Keys[s.Key]})
	}
	return pc.Render(http.StatusOK, "entry.html", "Ledger entry", "ledger/"+digits, page)
}

// nodeName returns a node's name, or its id if the name is unknown, for example because the node
// has left.
func (h *Handlers) nodeName(pc *web.Page, ledger Ledger, id risk.ID) string {
	nodes, _ := ledger.Nodes(pc.Context()) // on error, fall back to the id
	for _, n := range nodes {
		if n.Id == id.String() {
			return FormatNode(pc.Locale, NodeIdentity{Name: n.Name, Institution: n.Institution})
		}
	}
	return id.String()
}

func newItemRows(l web.Locale, line *audit.Line) (rows []itemRow) {
	for i, listing := range line.Listings() {
		row := itemRow{Item: i, Result: l.TermLabel(line.Results[i].Status.String())}
		if line.Results[i].Status == risk.Refused {
			row.Result = l.Translate("refused: %s", l.TermLabel(line.Results[i].Refusal.String()))
		}
		if listing != (risk.ListingID{}) {
			row.Listing = listing.String()
		}
		rows = append(rows, row)
	}
	return rows
}
