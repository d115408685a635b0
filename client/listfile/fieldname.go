package listfile

import (
	"errors"
	"fmt"
	"strings"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// FieldName is the name of a field in an error message.
type FieldName string

var fieldsInChinese = map[FieldName]string{"file": "文件", "complaint": "申诉", "profile": "配置文件", "kind": "主体类型", "value": "标识", "expires": "到期时间", "until": "截止日", "source": "有权机构或名单的名称",
	"comment": "原因", "action": "处置", "result": "交易结果", "code": "风险类型", "level": "风险等级", "advice": "建议措施", "role": "涉案角色",
	"amount": "金额", "amount_decimal": "金额", "currency": "币种", "time": "时间", "order": "订单号", "transaction_id": "交易号", "channel": "支付方式", "phase": "阶段", "scene": "场景", "mcc": "商户类别码",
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
	label, chinese := FieldName(field), problem.Chinese(err)
	hasName := strings.HasPrefix(err.Error(), field+": ")
	switch {
	case hasName && (chinese == "" || strings.HasPrefix(chinese, label.Chinese()+"：")):
		return err
	case hasName:
		return problem.Errorf("{label}%[2]w", label, err)
	case chinese == "":
		return fmt.Errorf("%s: %w", field, err)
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
	return i18n.Textf("the title %q", s.text)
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
