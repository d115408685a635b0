package listfile

import (
	"strings"
	"testing"
	"time"
)

func openBlacklist(t *testing.T, text string, o RowOptions) (r *RowReader, rows []Row) {
	t.Helper()
	o.Format, o.Guess, o.Fields = FormatCSV, true, strings.Fields("merchant note advice delisted expires")
	r, err := NewRowReader(strings.NewReader(text), o)
	if err != nil {
		t.Fatal(err)
	}
	for row, err := r.Next(); err == nil; row, err = r.Next() {
		rows = append(rows, row)
	}
	return r, rows
}

func TestMixedNoticesAreRefused(t *testing.T) {
	for columns, isRefused := range map[string]bool{ // the titles and two rows
		"审批结果及原因|通过|驳回，材料不全":                                      true,
		"申请状态|已通过|已驳回":                                            true,
		"审核结果|不通过|不通过":                                            true,
		"解除原因|误报|复核不通过":                                           false,
		"备注|通过|不通过":                                               true,
		"备注|复核通过|首次不通过，补材料后通过":                                    false,
		"审核结果|通过|不通过":                                             true,
		"审核结果（必填）|通过|":                                            true,
		"复核意见|同意|驳回":                                              true,
		"结论|成立|不成立":                                               true,
		"解除日期,是否解除|2026-01-05,是|2026-01-05,否":                     true,
		"解除日期,是否有效|2026-01-05,是|2026-01-05,否":                     true,
		"解除日期,removed|2026-01-05,yes|2026-01-05,no":               true,
		"解除日期,状态|2026-01-05,已解除|2026-01-05,有效":                    true,
		"解除日期,状态|2026-01-05,通过|2026-01-05,不通过":                    true,
		"解除日期,状态|2026-01-05,驳回|2026-01-05,驳回":                     true,
		"解除日期,状态|2026-01-05,已解除|2026-01-05,已过期":                   false,
		"解除日期,状态|2026-01-05,已解除|2026-01-05,":                      false,
		"解除日期,状态|2026-01-05,有效|2026-01-05,有效":                     false,
		"解除日期,是否误报|2026-01-05,是|2026-01-05,否":                     false,
		"审核结果|拒绝|拒绝":                                              true,
		"申诉结果|维持原判|维持原判":                                          true,
		"调查结论|不成立|不成立":                                            false,
		"复核结论|不成立|不成立":                                            false,
		"申诉结果|不成立|不成立":                                            true,
		"解除原因|申诉通过|不成立":                                           false,
		"备注|通过|拒绝":                                                true,
		"批复|准予|不予":                                                true,
		"解除原因|通过|不通过":                                             true,
		"处置措施|拒绝|限额":                                              false,
		"是否通过实名认证|否|否":                                            false,
		"是否同意|否|否":                                                true,
		"是否涉案|否|否":                                                false,
		"是否同意|是|否":                                                true,
		"审批状态|已批准|已驳回":                                            true,
		"Review Result|approved|rejected":                         true,
		"decision|granted|denied":                                 true,
		"解除日期,审核结果|2026-01-05,通过|2026-01-05,不通过":                  true,
		"解除日期,复核结果|2026-01-05,不通过|2026-01-05,不通过":                 true,
		"备注|解除|维持":                                                true,
		"remark|2026-01-05|":                                      true,
		"处置|解除|维持":                                                true,
		"审核结果|通过| 通过":                                             false,
		"解除日期,审核结果|2026-01-05,通过|,不通过":                            false,
		"解除日期,备注|2026-01-05,误报|2026-01-05,已整改":                    false,
		"审核人,审核日期,决定书编号|张三,2026-01-05,1|李四,2026-01-06,2":          false,
		"decision date,decision reason|2026-01-05,a|2026-01-06,b": false,
		"分公司,解除原因,备注|杭州,已整改,材料齐全|宁波,误报,已回访":                       false,
	} {
		lines := strings.Split(columns, "|")
		text := "商户号," + lines[0] + "\n0102/A," + lines[1] + "\n0102/B," + lines[2] + "\n"
		r, _ := openBlacklist(t, text, RowOptions{OnlyRemoved: true})
		if err := r.RefuseMixedNotice(); (err != nil) != isRefused {
			t.Errorf("%s: got %v", columns, err)
		}
		titles := strings.Split(lines[0], ",")
		r, _ = openBlacklist(t, text, RowOptions{OnlyRemoved: true, Columns: []Column{{Name: titles[len(titles)-1], Field: "-"}}})
		if err := r.RefuseMixedNotice(); err != nil {
			t.Errorf("%s, without the last column: %v", columns, err)
		}
	}
	r, _ := openBlacklist(t, `{"merchant":"0102/A","verdict":"ok"}`+"\n"+`{"merchant":"0102/B"}`+"\n", RowOptions{OnlyRemoved: true})
	if r.RefuseMixedNotice() == nil {
		t.Error("a verdict in JSON is not noticed")
	}
}

func TestAListRefusesSingleRemovals(t *testing.T) {
	dates := strings.NewReplacer("PAST", "2026-01-05", "SOON", time.Now().AddDate(1, 0, 0).Format(time.DateOnly))
	for columns, want := range map[string]string{ // the titles and the rows; an x for each refused row
		"审核结果,移出日期|通过,PAST|不通过,PAST|不通过,|待审,0":           "-x--",
		"审核结果,移出日期|通过,25/01/2026|不通过,25/01/2026|待审,":     "-x-",
		"审核结果,移出日期|待审核,PAST|,PAST|通过,PAST|,":             "x---",
		"审核结果,移出日期|拒绝,PAST|N,SOON|declined,SOON|维持,PAST": "xxxx",
		"审核结果,移出日期|通过,PAST|不通过,SOON":                     "-x",
		"处理结果,移出日期|已解除,PAST|维持,PAST|不解除,SOON|待审核,":       "-xx-",
		"申诉情况,移出日期|成功,SOON|失败,SOON":                      "-x",
		"outcome,移出日期|removed,SOON|retained,SOON":        "-x",
		"处理结果,移出日期|关闭商户,PAST|申诉通过,PAST|延迟结算,SOON":        "---",
		"申诉结果,移出日期|通过,PAST|未申诉,PAST|无,SOON":              "---",
		"申诉,移出日期|是,PAST|否,SOON":                          "--",
		"名单状态,申诉结果,移出日期|已解除,驳回,PAST|,驳回,PAST|有效,,":       "-x-",
		"审核结果,移出日期|材料不全,SOON|通过,SOON|无,SOON|N/A,PAST":    "x---",
		"结论,移出日期|不成立,PAST|成立,SOON":                       "x-",
		"是否同意,移出日期|是,SOON|否,SOON":                        "-x",
		"是否解除,移出日期|是,PAST|否,PAST|否,":                     "-x-",
		"是否解除,移出日期|是,SOON|否,SOON":                        "-x",
		"是否解除,移出日期|是,PAST|否,SOON":                        "--",
		"状态,移出日期|已解除,PAST|有效,SOON":                       "--",
		"是否报案,移出日期|是,SOON|否,SOON|否,PAST":                 "---",
		"复核结果,移出日期|误报,PAST|不属实,PAST|,":                   "---",
		"处理结果,移出日期|已整改,PAST|已注销,PAST|拒绝,SOON|冻结,SOON":    "----",
		"备注,移出日期|误报,PAST|已整改,PAST|PAST,PAST|,":           "----",
	} {
		titles, lines, _ := strings.Cut(dates.Replace(columns), "|")
		r, rows := openBlacklist(t, "商户号,"+titles+"\n0102/A,"+strings.ReplaceAll(lines, "|", "\n0102/B,")+"\n", RowOptions{})
		got := []byte(strings.Repeat("-", len(rows)))
		for i := range rows {
			if r.RefuseRemoval(&rows[i]) != nil {
				got[i] = 'x'
			}
		}
		if err := r.RefuseMixedNotice(); string(got) != want || err != nil {
			t.Errorf("%s: got %s and %v, want %s", columns, got, err, want)
		}
	}
}

func TestAnImportRefusesAMixedNotice(t *testing.T) {
	for text, isRefused := range map[string]bool{
		"商户号,审核结果,移出日期\n0102/A,通过,2026-01-05\n0102/B,不通过,2026-01-05\n":              true,
		"商户号,复核结果,移出日期\n0102/A,通过,2026-01-05\n0102/B,不通过,2026-01-05\n":              true,
		"商户号,是否同意,移出日期\n0102/A,是,2026-01-05\n0102/B,否,2026-01-05\n":                 true,
		"商户号,复核结果,移出日期\n0102/A,误报,2026-01-05\n0102/B,不属实,2026-01-05\n":              false,
		"商户号,备注,移出日期\n0102/A,误报,2026-01-05\n0102/B,2026-01-05,2026-01-05\n":         false,
		`{"merchant":"0102/A","delisted":"2026-01-05","verdict":"rejected"}` + "\n": true,
	} {
		if r, _ := openBlacklist(t, text, RowOptions{}); (r.RefuseMixedNotice() != nil) != isRefused {
			t.Errorf("%q: got %v", text, r.RefuseMixedNotice())
		}
	}
}

func TestNeverIsNoDateOfRemoval(t *testing.T) {
	never := []string{
		"0", "0.0", "0000-00-00 00:00:00", "1970-01-01 08:00:00", "1970-01-01T00:00:00Z", "1970/1/1 8:00", "1969-12-31 19:00:00", "19700101", "1970年1月1日",
		"01/01/1970", "1900-01-01", "1899-12-30", "0001-01-01T00:00:00Z", "1753-01-01 00:00:00.000", "1/1/1900", "19000101000000", "25569", "-28800",
	}
	for _, hours := range []int{-5, 0, 8} {
		o := RowOptions{Zone: time.FixedZone("", hours*3600)}
		for _, title := range []string{"删除时间", "deleted"} {
			for _, cell := range never {
				text := "merchant," + title + "\n0102/A," + cell + "\n"
				o.OnlyRemoved = false
				if r, rows := openBlacklist(t, text, o); len(rows) != 1 || strings.Join(rows[0].Cells, "") != "0102/A" || len(r.UnknownStatusValues) > 0 {
					t.Errorf("%s %q in UTC%+d: an import reads %v", title, cell, hours, rows)
				}
				o.OnlyRemoved = true
				if _, rows := openBlacklist(t, text+"0102/B,1971-01-01\n", o); len(rows) != 1 || rows[0].Cells[0] != "0102/B" {
					t.Errorf("%s %q in UTC%+d: a lift reads %v", title, cell, hours, rows)
				}
			}
		}
	}
	if _, rows := openBlacklist(t, "merchant,expires\n0102/A,1970-01-01\n", RowOptions{}); rows[0].Cells[1] == "" {
		t.Error("an expiry in 1970 is read as no date")
	}
}
