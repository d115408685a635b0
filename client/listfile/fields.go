package listfile

import (
	"errors"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Field is a field that a command reads from a table.
type Field struct {
	Name string
	// PreferredTitles, Titles and FallbackTitles are space-separated column titles that map to this
	// field, in addition to the standard titles of [FieldOf]. If several columns match, a preferred
	// title wins and a fallback title loses.
	PreferredTitles, Titles, FallbackTitles string
	// If Required is set, a table must contain either this field or the Alternative field.
	// If it has neither, reading fails. Hint is appended to the error, and suggests another way to
	// supply the value.
	Required          bool
	Alternative, Hint string
}

// WithFields returns a copy of the options with these fields.
func (o RowOptions) WithFields(fields []Field) RowOptions {
	o.Fields = nil
	o.Titles = map[string]string{}
	o.required = nil
	ranks := map[string]int{}
	for _, f := range fields {
		o.Fields = append(o.Fields, f.Name)
		for rank, titles := range []string{f.PreferredTitles, f.Titles, f.FallbackTitles} {
			for title := range strings.FieldsSeq(titles) {
				o.Titles[title] = f.Name
				if rank != defaultRank {
					ranks[title] = rank
				}
			}
		}
		if f.Required {
			o.required = append(o.required, f)
		}
	}
	if len(ranks) > 0 {
		o.Rank = func(title string) int {
			if rank, isRanked := ranks[title]; isRanked {
				return rank
			}
			return defaultRank
		}
	}
	return o
}

// defaultRank is the rank of a title that is neither preferred nor a fallback.
const defaultRank = 1

// requireFields returns an error if a required field has no column. Failing early avoids the same
// error on every row.
func (r *RowReader) requireFields(required []Field) error {
	for _, f := range required {
		if r.hasField(f.Name) || f.Alternative != "" && r.hasField(f.Alternative) {
			continue
		}
		name := strings.ReplaceAll(f.Name, "_", " ")
		remedy := problem.Remedy("select one with --column NAME=%s", "select one with NAME=%s under “Columns”", f.Name)
		if f.Hint != "" {
			return problem.Errorf("column: no column contains the %s; %s, %s", name, remedy, i18n.Textf(f.Hint))
		}
		return problem.Errorf("column: no column contains the %s; %s", name, remedy)
	}
	return nil
}

// chooseColumns replaces the mappings with those of o.ChooseColumns, if that is set.
func (o *RowOptions) chooseColumns(titles []string) error {
	if o.ChooseColumns == nil {
		return nil
	}
	o.Columns, o.leftOut, o.nameTitles = o.ChooseColumns(titles), nil, nil
	o.separateLeftOut()
	o.separateNameColumns()
	return o.validateColumns()
}

// validateColumns validates the user's column mappings. A column may also be mapped to a helper
// field, such as a bank code or a status. The reader uses helper fields internally and does not
// return them.
func (o *RowOptions) validateColumns() error {
	mapped := map[string]bool{}
	for _, c := range o.Columns {
		if err := o.addFactFields(c.Field); err != nil {
			return err
		}
		if !slices.Contains(o.Fields, c.Field) && o.helperField(c.Field) != c.Field {
			return problem.Errorf("column: %s=%s: %q is not a field; use one of %s", c.Name, c.Field, c.Field, strings.Join(o.Fields, ", "))
		}
		if mapped[c.Field] && !o.Repeat && c.Field != helperStatus {
			return problem.Errorf("column: the field %s is mapped twice; remove one mapping", c.Field)
		}
		mapped[c.Field] = true
	}
	return nil
}

// FieldName is the name of a field in an error message.
type FieldName string

var fieldsInChinese = map[FieldName]string{"file": "文件", "complaint": "申诉", "profile": "配置文件", "kind": "主体类型", "value": "标识", "expires": "到期时间", "until": "截止日", "source": "有权机构或名单的名称",
	"comment": "原因", "action": "处置", "result": "结果", "code": "风险类型", "level": "风险等级", "advice": "建议措施", "role": "涉案角色",
	"amount": "金额", "amount_decimal": "金额", "currency": "币种", "time": "时间", "order": "订单号", "transaction_id": "交易号", "channel": "支付方式", "phase": "阶段", "is_refund": "退款标记", "scene": "场景", "mcc": "商户类别码",
	"country": "受理国家或地区", "payer_country": "付款账户所在国家或地区", "purpose": "数据用途", "tier": "证据等级", "list": "名单", "category": "类别", "origin": "来源", "partner": "合作机构", "merchant": "商户"}

// Chinese returns the Chinese name of the field, or "" if it has none.
func (f FieldName) Chinese() string {
	if kind, err := risk.ParseKind(string(f)); err == nil {
		return kind.Chinese()
	}
	return fieldsInChinese[f]
}

// AddFieldName prefixes err with the field name, in both English and Chinese. It does not add the
// prefix twice.
func AddFieldName(field string, err error) error {
	label := FieldName(field)
	chinese := problem.Chinese(err)
	hasName := problem.FieldOf(err) == field
	switch {
	case hasName && (chinese == "" || problem.ShowsLabel(err, label.Chinese())):
		return err
	case hasName:
		return problem.Errorf("{label}%[2]w", label, err)
	case chinese == "":
		return problem.InField(field, err)
	}
	return problem.Errorf("{label}%s: %w", label, err)
}

// declarationSite records where a table declares a unit, currency or zone: in a column title or in a
// line above the header.
type declarationSite struct {
	text          string
	isAboveHeader bool
}

func (s declarationSite) describe() i18n.Text {
	if s.isAboveHeader {
		return i18n.Textf("the line %q above the header", s.text)
	}
	return i18n.Textf("the heading %q", s.text)
}

func (s declarationSite) String() string { return s.describe().String() }

func (s declarationSite) Chinese() string { return s.describe().Chinese() }

// Err returns the row's error, or nil if the row is valid. Unlike row.Fault, the error can include
// a Chinese translation.
func (row *Row) Err() error {
	if row.err == nil && row.Fault != "" {
		return errors.New(row.Fault)
	}
	return row.err
}

func (row *Row) setError(err error) {
	if row.err = err; err != nil {
		row.Fault = err.Error()
	}
}

// newRow returns a row without cells. err may be nil.
func newRow(line int, text string, err error) Row {
	row := Row{Line: line, Text: text}
	row.setError(err)
	return row
}

// Remedies that several errors share.
var (
	omitSheetRemedy     = problem.Remedy("omit --sheet", "leave “Worksheet” empty")
	selectColumnsRemedy = problem.Remedy("select the columns with --column NAME=FIELD",
		"select the columns under “Columns”")
)

// mapColumnRemedy tells the user to map the column with this title to a field.
func mapColumnRemedy(title, field string) problem.Advice {
	return problem.Remedy("use --column %s", "enter %s under “Columns”", problem.Mapping{Title: title, Field: field})
}
