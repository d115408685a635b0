package risk

// PermitReason is the reason why an acquirer's permission to use a product was refused or revoked.
// It is a code rather than free text, because nothing can be removed from the ledger.
type PermitReason uint8

// The reasons. [PermitReason.NextStep] returns the remedy for each.
const (
	NotConnected      PermitReason = 1 // not connected to the network in production
	AgreementMissing  PermitReason = 2
	TestsMissing      PermitReason = 3
	PapersMissing     PermitReason = 4 // documents are missing
	FraudTooHigh      PermitReason = 5
	FindingsOpen      PermitReason = 6 // inspection findings or complaints are unresolved
	NotInStanding     PermitReason = 7 // the institution is quarantined or suspended
	NotOffered        PermitReason = 8
	GivenBack         PermitReason = 9 // the acquirer gave up the permission
	permitReasonCount PermitReason = 10
)

var permitReasonNames = [permitReasonCount]string{NotConnected: "not_connected", AgreementMissing: "agreement_missing", TestsMissing: "tests_missing",
	PapersMissing: "papers_missing", FraudTooHigh: "fraud_too_high", FindingsOpen: "findings_open", NotInStanding: "not_in_standing",
	NotOffered: "not_offered", GivenBack: "given_back"}

// permitNextSteps holds the texts of [PermitReason.NextStep], in English and Chinese.
var permitNextSteps = [permitReasonCount][2]string{
	NotConnected:     {"connect your production systems to the risk-sharing network, then ask again", "请先将生产系统接入联防联控，再重新申请"},
	AgreementMissing: {"sign the agreement of the product, then ask again", "请先签署该产品的协议，再重新申请"},
	TestsMissing:     {"pass the tests of the product with its owner, then ask again", "请先与产品方完成联调测试，再重新申请"},
	PapersMissing:    {"send the missing papers to the hub, then ask again", "请向清算机构补齐材料，再重新申请"},
	FraudTooHigh:     {"bring down the fraud among your merchants, then ask again", "请先降低所拓展商户的欺诈率，再重新申请"},
	FindingsOpen:     {"resolve the open inspection findings and the complaints about your merchants, then ask again", "请先处理完巡检发现的问题和针对商户的投诉，再重新申请"},
	NotInStanding:    {"the institution is quarantined or suspended; ask again when it is live", "该机构处于隔离或暂停状态，恢复后可重新申请"},
	NotOffered:       {"the owner of the product does not offer it to this acquirer; talk to the owner", "产品方暂不向该收单机构开放，请联系产品方"},
	GivenBack:        {"the acquirer gave up the permission, and may ask again at any time", "收单机构已主动退出，可随时重新申请"},
}

func (r PermitReason) String() string { return nameOf(permitReasonNames[:], uint8(r), "reason") }

// Valid reports whether r is a known reason.
func (r PermitReason) Valid() bool { return r > 0 && r < permitReasonCount }

// ParsePermitReason reads a reason's name.
func ParsePermitReason(name string) (PermitReason, error) {
	n, err := parseName(permitReasonNames[:], name, "reason")
	return PermitReason(n), err
}

// PermitReasons returns all reasons in ascending order.
func PermitReasons() (all []PermitReason) {
	for r := PermitReason(1); r.Valid(); r++ {
		all = append(all, r)
	}
	return all
}

// NextStep returns the next step for the acquirer, in English and Chinese.
func (r PermitReason) NextStep() (english, chinese string) {
	if !r.Valid() {
		return "", ""
	}
	return permitNextSteps[r][0], permitNextSteps[r][1]
}
