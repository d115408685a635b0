package main

import (
	"strings"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// glossedNames is a code table. It maps names of the protocol, such as states, to Chinese.
type glossedNames map[string]string

var (
	glossedStages = glossedNames{"applied": "已申请", "vetted": "机构准入", "sandbox": "联调测试", "shadow": "生产验证", "signed": "协议签约",
		"live": "正式上线", "quarantined": "隔离", "suspended": "暂停", "exited": "已退出"}
	glossedInstitutionRoles = glossedNames{"member": "成员机构", "auditor": "审计机构", "hub": "清算机构"}
	glossedLists            = glossedNames{"black": "黑名单", "hint": "风险提示信息", "watch": "观察名单"}
	glossedEpochStates      = glossedNames{"live": "使用中", "closed": "已关闭"}
	glossedEscrowStates     = glossedNames{"running": "监管中"}
	glossedEntryStates      = glossedNames{"new": "新事项", "taken": "处理中", "done": "已处理"}

	// glossedFeedback has an institution's findings about a listing, and their effects in the network.
	glossedFeedback = glossedNames{"confirmed": "属实", "wrong": "不属实", "clean": "已无欺诈",
		"noted": "已登记", "unchanged": "无变化", "ended": "已终止", "not_found": "未找到"}

	// glossedOutcomes has the outcomes of holds, warnings, complaints and requests for products, and their reasons.
	glossedOutcomes = glossedNames{
		"asked": "待答复", "allowed": "已批准", "held": "已止付", "partly_held": "已部分止付", "refused": "已拒绝", "lapsed": "已失效",
		"released": "已解除", "returned": "已退回付款人", "expired": "期限届满", "withdrawn": "已撤回", "done": "已处理", "not_confirmed": "未发现异常",
		"already_settled": "资金已结算给商户", "no_balance": "商户余额不足", "unknown_order": "订单不存在", "not_your_customer": "付款人不是请求机构的客户",
		"delivered": "商品已送达", "refunded": "商户已退款", "cleared": "已排除嫌疑", "court": "公安机关或法院已解除",
		"granted": "已开通", "revoked": "已收回",
	}
)

// glossed returns a name that keeps its English beside the Chinese, as in live（正式上线）.
func glossed(name, chinese string) i18n.Text {
	if chinese == "" {
		return i18n.Textf("%s", name)
	}
	return i18n.Pair("%s", "%s（%s）", name, chinese)
}

func (g glossedNames) text(name string) i18n.Text { return glossed(name, g[name]) }

func (g glossedNames) inLocale(name string) string { return tr("%s", g.text(name)) }

// inWords is like inLocale, but writes spaces for the underscores of the name.
func (g glossedNames) inWords(name string) string {
	return tr("%s", glossed(strings.ReplaceAll(name, "_", " "), g[name]))
}

// glossedAction is like adviceText, but without colour.
func glossedAction(name string) string {
	advice, err := risk.ParseAdvice(name)
	if err != nil || name == "" {
		return name
	}
	return tr("%s", glossed(name, advice.Chinese()))
}

// glossedKind returns the name of a kind of identifier in the user's language.
func glossedKind(name string) string {
	kind, err := risk.ParseKind(name)
	if err != nil {
		return name
	}
	return tr("%s", glossed(name, kind.Chinese()))
}

// causeForNote returns an error as an argument of a note, so that it appears in the note's language.
func causeForNote(err error) i18n.Text {
	return i18n.Pair("%s", "%[2]s", err.Error(), problem.ChineseAlone(err))
}
