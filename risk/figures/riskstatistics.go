package figures

// RiskStatistic is a count that the network computes from its own data, such as the number of
// payments checked. The report's other figures are supplied by the institutions.
type RiskStatistic struct {
	What  string `json:"what"` // the kind of statistic; one of the constants below
	Count int64  `json:"count"`
	Least bool   `json:"at_least"` // counting timed out, so Count is a lower bound
	// CountsChecks means that Count is a number of checks, because the month's decisions are incomplete.
	// Retries then count again, and own rules are left out.
	CountsChecks bool `json:"counts_checks,omitempty"`
}

// Values of [RiskStatistic.What]. Checked, Stopped and Frauds count payments. The others count
// listings (blacklist entries) or complaints about them.
const (
	Checked        = "checked"
	Stopped        = "stopped"
	Frauds         = "frauds"
	Listed         = "listed"
	Lifted         = "lifted" // removed or expired, but not retracted
	Undone         = "undone" // retracted as mistakes
	Complained     = "complaints"
	AnsweredInTime = "answered_in_time" // complaints answered before their deadline
)

var riskStatisticNames = map[string]localizedName{Checked: {"Payments checked", "风险查询交易笔数"}, Stopped: {"Payments limited, held or refused", "限额、暂缓或拒绝的交易笔数"},
	Frauds: {"Frauds confirmed", "确认欺诈笔数"}, Listed: {"New listings (excluding replaced listings)", "新增名单记录（不含已被替换的）"}, Lifted: {"Ended listings (excluding replaced listings)", "终止名单记录（不含已被替换的）"},
	Undone:     {"Listings retracted as mistakes", "误报后已整批撤回的名单记录"},
	Complained: {"Complaints about listings", "名单异议申诉"}, AnsweredInTime: {"Complaints answered in time", "按期答复的申诉"}}

var checkStatisticNames = map[string]localizedName{
	Checked: {"Checks", "风险查询次数"},
	Stopped: {"Checks limited, held or refused (excluding own rules)", "建议限额、暂缓或拒绝的查询次数（不含自有规则）"},
}

// RiskTable returns a table of the risk statistics in m.Known, or nil if there are none.
func (m *Month) RiskTable(l Language) *Table {
	if len(m.Known) == 0 {
		return nil
	}
	table := &Table{Title: l.translate("{report}Risk control"), Texts: 1, Head: []string{l.translate("{report}Figure"), l.translate("{report}Number")}} // Texts: number of text columns
	for _, statistic := range m.Known {
		number := withCommas(statistic.Count)
		if statistic.Least {
			number = "≥ " + number
		}
		names := riskStatisticNames
		if statistic.CountsChecks {
			names = checkStatisticNames
		}
		table.Rows = append(table.Rows, []string{l.displayName(names, statistic.What), number})
	}
	return table
}
