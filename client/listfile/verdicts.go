package listfile

import (
	"regexp"

	"github.com/risknet/risknet/risk/token"
)

// The titles and words with which a table approves or refuses a removal; see notices.go.
var (
	verdictTitle = regexp.MustCompile(`结果|结论|意见|是否|决定|裁定|判定|批复|(审核|审批|复核|申诉|处理)(状态|情况)?$|` +
		`result|decision|verdict|outcome|conclusion|opinion|approved|approval$|(review|approval|appeal|request)_?status`)
	// detailTitle matches a column about a verdict, such as its date or its author.
	detailTitle = regexp.MustCompile(`^[^是]*(日期|时间|号|人|date|time|number|_(at|on|by|id|no|ref))$`)
	// approvalTitle matches a verdict on a request. Others, such as 处理结果, may say how a subject was treated.
	approvalTitle = regexp.MustCompile(`^(审核|审批|复核|申诉).|^(批复|review|approv|appeal|verdict)|^是否(同意|通过|批准)(解除|移出)?$`)
	// rulingTitle matches a column of review results, in which an unknown word such as 材料不全 may be a refusal.
	rulingTitle = regexp.MustCompile(`^(审核|审批|复核)(结果|结论)|^(review|approval)_?result|^verdict`)
	// reasonTitle matches a column that says why a subject is removed. Some reasons, such as 误报, are statuses too.
	reasonTitle = regexp.MustCompile(`reason|原因|理由`)
	// removalTitle matches a status that says whether a subject is removed, unlike 是否误报.
	removalTitle = regexp.MustCompile(`状态|解除|移出|移除|删除|撤销|生效|有效|status|state|lifted|removed|deleted|revoked|active`)

	approvalCell = verdictCell(`已?(通过|同意|批准|准予|成立|合格|成功|解除|移出)(解除|移出)?|approved|granted|accepted|passed|removed|lifted`)
	// refusalCell matches a refusal under any title. These words are no statuses, so imports otherwise ignore them.
	refusalCell = verdictCell(`[不未](予?通过|同意|批准)(解除|移出)?|已?驳回|(不予?|暂不)(解除|移出)|申诉(失败|不成立)|rejected|refused|denied|not_approved`)
	// denialCell matches a refusal under an approvalTitle. Elsewhere it may be about the subject's payments.
	denialCell = verdictCell(`已?(拒绝|否决|退回)|不予|未(解除|移出)|维持.*|继续(管控|列入|冻结)|保留|declined|retained`)
	// doubtCell matches an open request, or a finding that may be about the fraud instead.
	doubtCell = verdictCell(`待.+|(审核|审批|复核|申诉|处理)中|不成立|不合格|不符合.*|失败|failed|pending`)
)

func verdictCell(words string) *regexp.Regexp {
	return regexp.MustCompile(`^(审核|审批|复核|申诉)?(` + words + `)([,.:;(。]|$)`)
}

// verdict classifies a cell. The values are ordered from approval to refusal.
type verdict uint8

const (
	verdictNone verdict = iota
	verdictApproval
	verdictDoubt // a refusal if another row has an approval
	verdictRefusal
)

func (c *noticeColumn) verdictOf(word string) verdict {
	isYesNo := yesWords[word] || noWords[word]
	isDenial := noWords[word] || denialCell.MatchString(word)
	switch {
	case c.status != nil && isYesNo && yesWords[word] == (c.status.Field == helperDelisted):
		return verdictApproval
	case c.status != nil && listedStatuses[word]:
		return verdictDoubt
	case refusalCell.MatchString(word) || c.isApproval && isDenial || c.isAppeal && refusalCell.MatchString("申诉"+word):
		return verdictRefusal
	case isDenial || doubtCell.MatchString(word):
		return verdictDoubt
	case approvalCell.MatchString(word) || c.isApproval && yesWords[word] || c.status != nil && unlistedStatuses[word]:
		return verdictApproval
	case c.isRuling && word != "" && word != "无" && !token.IsMissing(word) && !isUnlistedWord(word, c.isLabelColumn):
		return verdictDoubt
	}
	return verdictNone
}
