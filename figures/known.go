package figures

// Known is a figure that the network knows from its own data, such as the number of checked
// payments in a month.
type Known struct {
	What  string `json:"what"` // one of the constants below
	Count int64  `json:"count"`
	Least bool   `json:"at_least"` // Count is a lower bound, because there was no time to count all
}

// Values of [Known.What]. A check is a risk query before or after a payment. So checks are not
// payments: a payment can have two checks, or none.
const (
	Checked     = "checked"
	Stopped     = "stopped"
	Frauds      = "frauds"
	Listed      = "listed"
	Lifted      = "lifted" // lifted or expired, but not undone
	Undone      = "undone" // taken back, because the reports were mistakes
	Complained  = "complaints"
	AnsweredDue = "answered_in_time"
)

var knownNames = map[string]name{Checked: {"Payments checked", "风险查询交易笔数"}, Stopped: {"Payments limited, held or refused", "限额、暂缓或拒绝的交易笔数"},
	Frauds: {"Frauds confirmed", "确认欺诈笔数"}, Listed: {"New listings (replaced ones not counted)", "新增名单记录（不含已被替换的）"}, Lifted: {"Ended listings (replaced ones not counted)", "终止名单记录（不含已被替换的）"},
	Undone:     {"Listings that were reported by mistake and taken back", "误报后已整批撤回的名单记录"},
	Complained: {"Complaints about listings", "名单异议申诉"}, AnsweredDue: {"Complaints answered in time", "按期答复的申诉"}}

// KnownTable returns the table of the figures in Month.Known. It returns nil if there are none.
func (m *Month) KnownTable(l Language) *Table {
	if len(m.Known) == 0 {
		return nil
	}
	table := &Table{Title: l.translate("Risk control"), Texts: 1, Head: []string{l.translate("Figure"), l.translate("Number")}}
	for _, known := range m.Known {
		number := withCommas(known.Count)
		if known.Least {
			number = "≥ " + number
		}
		table.Rows = append(table.Rows, []string{l.wordName(knownNames, known.What), number})
	}
	return table
}
