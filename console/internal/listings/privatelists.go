package listings

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk/listname"
)

// privateListRow is one import.
type privateListRow struct {
	*apiv1.OwnList
	Name, Kinds, Size string
	NamedList         string // empty if the import gives advice
	HasRetiredKey     bool
}

// privateLists has the largest lists first, so that single entries cannot bury them.
func (h *Handlers) privateLists(pc *web.Page) (table web.Table[privateListRow], err error) {
	lists, err := h.Node.OwnLists(pc.Context())
	if err != nil {
		return table, err
	}
	network, err := h.Node.Network(pc.Context())
	if err != nil {
		return table, err
	}
	var rows []privateListRow
	for _, list := range lists {
		row := newPrivateListRow(pc, list)
		row.HasRetiredKey = !slices.Contains(network.Epochs, list.Epoch)
		rows = append(rows, row)
	}
	slices.SortFunc(rows, func(a, b privateListRow) int {
		return cmp.Or(cmp.Compare(b.Entries, a.Entries), cmp.Compare(b.AtMs, a.AtMs))
	})
	return web.NewTable(pc, "private-lists", rows), nil
}

func (h *Handlers) privateListsPage(pc *web.Page) error {
	table, err := h.privateLists(pc)
	if err != nil {
		return err
	}
	table.SelectFromOffset(web.RowsPerPage)
	return pc.Render(http.StatusOK, "privatelists.html", "Private lists", web.URL("private-lists", pc.URL.Query()), &table)
}

func (h *Handlers) privateListsCSV(pc *web.Page) error {
	table, err := h.privateLists(pc)
	if err != nil {
		return err
	}
	table.AddColumn("{privatelists}List", func(r privateListRow) string { return r.Name })
	table.AddColumn("Kind", func(r privateListRow) string { return r.Kinds })
	table.AddColumn("{privatelists}Entries", func(r privateListRow) string { return web.NumberCell(r.Entries) })
	table.AddColumn("Advice", func(r privateListRow) string {
		if r.HasRetiredKey {
			return pc.Translate("No longer applies, because its token key was retired")
		}
		return r.Advice
	})
	table.AddColumn("Ends", func(r privateListRow) string { return web.FormatTime(r.ExpiresAtMs) })
	table.AddColumn("{privatelists}Added", func(r privateListRow) string { return web.FormatTime(r.AtMs) })
	table.AddColumn("{trail}Person", func(r privateListRow) string { return r.By })
	table.AddColumn("Id", func(r privateListRow) string { return r.Id })
	return table.SendCSV("private-lists")
}

func newPrivateListRow(pc *web.Page, list *apiv1.OwnList) privateListRow {
	source := listname.Parse(list.Source)
	row := privateListRow{OwnList: list, Name: source.Name, Size: explain.FormatNumber(int(list.Entries)), NamedList: listname.InAdvice(list.Advice)}
	if listname.IsSingle(list.Source) {
		row.Name = pc.Translate("Single entry")
	}
	var kinds []string
	for _, kind := range source.Kinds {
		kinds = append(kinds, pc.SubjectLabel("", kind))
	}
	row.Kinds = strings.Join(kinds, pc.Translate("{cases}, "))
	return row
}
