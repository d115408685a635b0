package cli

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// localeName returns the locale for messages, such as zh_CN.UTF-8.
func localeName() string {
	return cmp.Or(os.Getenv("LC_ALL"), os.Getenv("LC_MESSAGES"), os.Getenv("LANG"))
}

// IsChineseLocale reports whether the locale is Chinese. The locale never affects JSON output, or the first
// line of an error in a pipe.
func IsChineseLocale() bool { return strings.HasPrefix(localeName(), "zh") }

// IsUTF8Locale reports whether the terminal can show the Chinese that this program prints.
func IsUTF8Locale() bool {
	name := cmp.Or(os.Getenv("LC_ALL"), os.Getenv("LC_CTYPE"), localeName())
	return strings.Contains(strings.ReplaceAll(strings.ToLower(name), "-", ""), "utf8")
}

// OutputFlag is --output of the running command.
var OutputFlag *pflag.Flag

// Tr returns a text of the catalogue in the user's language; see [i18n.Textf]. If the output is for a
// program, all texts but errors are English, so that no translation can get into JSON.
func Tr(english string, args ...any) string {
	isForProgram := OutputFlag != nil && OutputFlag.Value.String() != "human"
	text := i18n.Textf(english, args...)
	if OnText != nil {
		OnText(text)
	}
	return text.In(IsChineseLocale() && !isForProgram, nil)
}

// OnText is set by tests, to see each text and error that is shown.
var OnText func(i18n.Text)

// Columns returns the header of a table in the user's language.
func Columns(titles ...string) table.Row {
	header := make(table.Row, len(titles))
	for i, title := range titles {
		header[i] = Tr("{column}" + title)
	}
	return header
}

// InLocale chooses from a pair of texts that a node or a code table provides. It falls back to English
// if chineseText is empty.
func InLocale(english, chineseText string) string {
	if chineseText != "" && IsChineseLocale() {
		return chineseText
	}
	return english
}

// AdviceText returns the name of an advice, such as "deny", in colour. In a Chinese locale, it appends the
// translation.
func AdviceText(name string) string {
	if advice, err := risk.ParseAdvice(name); err == nil && IsChineseLocale() {
		return fmt.Sprintf("%s（%s）", Colourize(name), advice.Chinese())
	}
	return Colourize(name)
}

// ErrorInChinese returns the line to print below an English error.
func ErrorInChinese(cmd *cobra.Command, err error, isUsageError bool) string {
	return cmp.Or(problem.Chinese(err), summaryInChinese(cmd, err, isUsageError))
}

// ErrorInChineseAlone returns the text to print in place of the English error. If the catalogue
// lacks the error, it stays English, behind a Chinese sentence.
func ErrorInChineseAlone(cmd *cobra.Command, err error, isUsageError bool) string {
	if problem.Chinese(err) != "" {
		return problem.ChineseAlone(err)
	}
	return summaryInChinese(cmd, err, isUsageError) + "\n" + ErrorInEnglish(err)
}

// summaryInChinese names the failed command or the kind of failure, for an error that has no translation.
func summaryInChinese(cmd *cobra.Command, err error, isUsageError bool) string {
	refusedErr, isRefused := errors.AsType[*client.RefusedError](err)
	callErr, isCallError := errors.AsType[*client.CallError](err)
	summary := i18n.Textf("%s failed", cmd.CommandPath())
	switch field := problem.FieldOf(err); {
	case isUsageError && field != "":
		summary = i18n.Textf("%s is invalid; see %s --help", field, cmd.CommandPath())
	case isUsageError:
		summary = i18n.Textf("invalid usage; see %s --help", cmd.CommandPath())
	case isRefused:
		summary = i18n.Textf("the network rejected the command: %s", client.RefusalInChinese(refusedErr.Receipt.Result))
	case isCallError:
		return client.CallInChinese(callErr)
	case errors.Is(err, os.ErrNotExist):
		summary = i18n.Textf("the file does not exist; check its name and the current directory")
	case errors.Is(err, os.ErrPermission):
		summary = i18n.Textf("you do not have permission to access the file")
	}
	return summary.Chinese()
}

// GlossedNames is a code table. It maps names of the protocol, such as states, to Chinese.
type GlossedNames map[string]string

var (
	GlossedStages = GlossedNames{"applied": "已申请", "vetted": "机构准入", "sandbox": "联调测试", "shadow": "生产验证", "signed": "协议签约",
		"live": "正式上线", "quarantined": "隔离", "suspended": "暂停", "exited": "已退出"}
	GlossedInstitutionRoles = GlossedNames{"member": "成员机构", "auditor": "审计机构", "hub": "清算机构"}
	GlossedLists            = GlossedNames{"black": "黑名单", "hint": "风险提示信息", "watch": "观察名单"}
	GlossedEpochStates      = GlossedNames{"live": "使用中", "closed": "已关闭"}
	GlossedEscrowStates     = GlossedNames{"running": "监管中"}
	GlossedEntryStates      = GlossedNames{"new": "新事项", "taken": "处理中", "done": "已办结"}

	// GlossedFeedback has an institution's findings about a listing, and their effects in the network.
	GlossedFeedback = GlossedNames{"confirmed": "属实", "wrong": "不属实", "clean": "已无欺诈",
		"noted": "已登记", "unchanged": "无变化", "ended": "已终止", "not_found": "未找到"}

	// GlossedOutcomes has the outcomes of holds, warnings, complaints and requests for products, and their reasons.
	GlossedOutcomes = GlossedNames{
		"asked":             "待答复",
		"allowed":           "已批准",
		"held":              "已止付",
		"partly_held":       "已部分止付",
		"refused":           "已拒绝",
		"lapsed":            "已失效",
		"released":          "已解除",
		"returned":          "已退回付款方",
		"expired":           "期限届满",
		"withdrawn":         "已撤回",
		"done":              "已处理",
		"not_confirmed":     "未发现异常",
		"already_settled":   "资金已结算给商户",
		"no_balance":        "商户余额不足",
		"unknown_order":     "订单不存在",
		"not_your_customer": "付款方不是请求机构的客户",
		"delivered":         "商品已送达",
		"refunded":          "商户已退款",
		"cleared":           "已排除嫌疑",
		"court":             "公安机关或法院已解除",
		"granted":           "已开通",
		"revoked":           "已收回",
	}
)

// Glossed returns a name that keeps its English beside the Chinese, as in live（正式上线）.
func Glossed(name, chinese string) i18n.Text {
	if chinese == "" {
		return i18n.Textf("%s", name)
	}
	return i18n.Pair("%s", "%s（%s）", name, chinese)
}

func (g GlossedNames) Text(name string) i18n.Text { return Glossed(name, g[name]) }

func (g GlossedNames) InLocale(name string) string { return Tr("%s", g.Text(name)) }

// InWords is like InLocale, but writes spaces for the underscores of the name.
func (g GlossedNames) InWords(name string) string {
	return Tr("%s", Glossed(strings.ReplaceAll(name, "_", " "), g[name]))
}

// GlossedAction is like AdviceText, but without colour.
func GlossedAction(name string) string {
	advice, err := risk.ParseAdvice(name)
	if err != nil || name == "" {
		return name
	}
	return Tr("%s", Glossed(name, advice.Chinese()))
}

// GlossedKind returns the name of a kind of identifier in the user's language.
func GlossedKind(name string) string {
	kind, err := risk.ParseKind(name)
	if err != nil {
		return name
	}
	return Tr("%s", Glossed(name, kind.Chinese()))
}

// keywordKeys has the catalogue's keys for the values of one field, such as the states of a listing.
type keywordKeys []string

var (
	SigningKeyStates = keywordKeys{
		"{key state}active", "{key state}retired",
	}
	ListingStateNames = keywordKeys{
		"{listing state}active", "{listing state}pending_second", "{listing state}suspended", "{listing state}review_due",
		"{listing state}renewed", "{listing state}expired", "{listing state}withdrawn", "{listing state}lifted_error",
		"{listing state}undone",
	}
	PermitStateNames = keywordKeys{
		"{permit state}granted", "{permit state}refused", "{permit state}revoked", "{permit state}expired",
	}
	OriginNames = keywordKeys{
		"{origin}own", "{origin}authority", "{origin}copy", "{origin}link",
	}
	PhaseNames = keywordKeys{
		"{phase}pre", "{phase}in", "{phase}post",
	}
	PurposeNames = keywordKeys{
		"{purpose}onboarding", "{purpose}transaction_screening", "{purpose}aml", "{purpose}investigation",
		"{purpose}all", "{purpose}none",
	}
	WarningDirections = keywordKeys{
		"{warning direction}received", "{warning direction}sent",
	}
	ProtectionActiveNames = keywordKeys{
		"{protection active}true", "{protection active}false",
	}
	ClosedDayStates = keywordKeys{
		"{day state}closed", "{day state}not closed", "{day state}entered", "{day state}not entered",
		"{day state}would be entered", "{day state}corrected", "{day state}would be corrected", "{day state}sealed again",
		"{day state}would be sealed again", "{day state}unchanged", "{day state}differs", "{day state}not compared",
	}
	progressLabelNames = keywordKeys{
		"{progress}records read", "{progress}changes found", "{progress}undo", "{progress}lift",
		"{progress}suspend", "{progress}resume", "{progress}leaves", "{progress}publish",
		"{progress}import", "{progress}check", "{progress}payments", "{progress}result",
		"{progress}action", "{progress}holds", "{progress}entries", "{progress}extend",
		"{progress}compare", "{progress}send",
	}
)

// Translate returns a value in the user's language. Other values, as of a newer node, stay as they are.
func (keys keywordKeys) Translate(value string) string {
	for _, key := range keys {
		if i18n.KeyOf(key).English == value {
			return Tr(key)
		}
	}
	return value
}

// PlainLabel returns a value, with its translation beside it in a Chinese locale.
func (keys keywordKeys) PlainLabel(value string) string {
	if translation := keys.Translate(value); translation != value {
		return TermBeside(value, translation)
	}
	return value
}

// JoinedLabels is like PlainLabel for values that are joined with "+".
func (keys keywordKeys) JoinedLabels(values string) string {
	var labels []string
	for value := range strings.SplitSeq(values, "+") {
		labels = append(labels, keys.PlainLabel(value))
	}
	return strings.Join(labels, "+")
}

// Label is like PlainLabel, but in colour.
func (keys keywordKeys) Label(value string) string {
	return Colourize(value) + strings.TrimPrefix(keys.PlainLabel(value), value)
}

// TermBeside returns the English name of a state or kind. In a Chinese locale, it appends the Chinese
// name from a code table, if there is one.
func TermBeside(english, chinese string) string { return Tr("%s", Glossed(english, chinese)) }

// TermFromTable is like TermBeside, and looks up the Chinese name.
func TermFromTable(chineseNames map[string]string, name string) string {
	return TermBeside(name, chineseNames[name])
}
