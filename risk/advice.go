package risk

// Advice is the answer of a node about a payment, and the recommendation of a listing. A larger
// number is stricter.
type Advice uint8

// The values of Advice, from the mildest to the strictest. Zero means that a field was not set.
const (
	Allow           Advice = 1 + iota
	Observe                // let the payment through and watch it
	StepUp                 // 远程核身: verify the person again
	Limit                  // 限额: let the payment through up to an amount
	DelaySettlement        // 延迟结算
	HoldFunds              // 冻结资金
	Deny                   // 拒绝
	adviceCount
)

var adviceNames = [adviceCount]string{
	Allow: "allow", Observe: "observe", StepUp: "step_up", Limit: "limit",
	DelaySettlement: "delay_settlement", HoldFunds: "hold_funds", Deny: "deny",
}

func (a Advice) String() string { return nameOf(adviceNames[:], uint8(a), "advice") }

// Valid reports whether a is one of these values.
func (a Advice) Valid() bool { return a > 0 && a < adviceCount }

// ParseAdvice returns the advice with this name.
func ParseAdvice(name string) (Advice, error) {
	n, err := parseName(adviceNames[:], name, "advice")
	return Advice(n), err
}

// Phase is the time of a check in relation to the payment. Each rule runs in one or more phases.
type Phase uint8

// The phases.
const (
	PhasePre  Phase = 1 + iota // 事前: before the payment
	PhaseIn                    // 事中: during it
	PhasePost                  // 事后: after it
	// Phases is one more than the largest phase, for tables indexed by phase.
	Phases
)

var phaseNames = [Phases]string{PhasePre: "pre", PhaseIn: "in", PhasePost: "post"}

func (p Phase) String() string { return nameOf(phaseNames[:], uint8(p), "phase") }

// Valid reports whether this protocol has the phase.
func (p Phase) Valid() bool { return p > 0 && p < Phases }

// ParsePhase returns the phase with this name.
func ParsePhase(name string) (Phase, error) {
	n, err := parseName(phaseNames[:], name, "phase")
	return Phase(n), err
}

// Role is the role of a subject in a payment or in a report.
type Role uint8

// The roles of a subject in a payment.
const (
	RolePayer Role = 1 + iota
	RolePayee
	RoleOther
	// Roles is one more than the largest role, for tables indexed by role.
	Roles
)

var roleNames = [Roles]string{RolePayer: "payer", RolePayee: "payee", RoleOther: "other"}

func (r Role) String() string { return nameOf(roleNames[:], uint8(r), "role") }

// Valid reports whether this protocol has the role.
func (r Role) Valid() bool { return r > 0 && r < Roles }

// ParseRole returns the role with this name.
func ParseRole(name string) (Role, error) {
	n, err := parseName(roleNames[:], name, "role")
	return Role(n), err
}

// CaseRole is the role of a listed subject in the reported case.
type CaseRole uint8

// The roles of a listed subject.
const (
	CaseRoleSuspect CaseRole = 1 + iota
	CaseRoleVictim           // the listing protects the subject, who is warned and not refused
	CaseRoleLinked
	parts
)

var partNames = [parts]string{CaseRoleSuspect: "suspect", CaseRoleVictim: "victim", CaseRoleLinked: "linked"}

func (p CaseRole) String() string { return nameOf(partNames[:], uint8(p), "role") }

// Valid reports whether this protocol has the role.
func (p CaseRole) Valid() bool { return p > 0 && p < parts }

// ParseCaseRole returns the role with this name.
func ParseCaseRole(name string) (CaseRole, error) {
	n, err := parseName(partNames[:], name, "role")
	return CaseRole(n), err
}

// List is the list to which a listing belongs.
type List uint8

// The lists.
const (
	ListBlack List = 1 + iota // 黑名单
	ListHint                  // 风险提示信息
	ListWatch
	lists
)

var listNames = [lists]string{ListBlack: "black", ListHint: "hint", ListWatch: "watch"}

func (l List) String() string { return nameOf(listNames[:], uint8(l), "list") }

// Valid reports whether this protocol has the list.
func (l List) Valid() bool { return l > 0 && l < lists }

// ParseList returns the list with this name.
func ParseList(name string) (List, error) {
	n, err := parseName(listNames[:], name, "list")
	return List(n), err
}

// Purpose is a set of purposes for which shared data may be used.
type Purpose uint8

// The purposes, one bit each.
const (
	PurposeOnboarding Purpose = 1 << iota
	PurposeScreening
	PurposeAML
	PurposeInvestigation
	purposesEnd

	// AllPurposes has all purposes of this protocol.
	AllPurposes = purposesEnd - 1
)

var purposeNames = [purposesEnd]string{
	PurposeOnboarding: "onboarding", PurposeScreening: "transaction_screening",
	PurposeAML: "aml", PurposeInvestigation: "investigation",
}

// Valid reports whether the set has at least one purpose and no unknown one.
func (p Purpose) Valid() bool { return p > 0 && p < purposesEnd }

func (p Purpose) String() string {
	text := ""
	for bit := Purpose(1); bit < purposesEnd; bit <<= 1 {
		if p&bit == 0 {
			continue
		}
		if text != "" {
			text += "+"
		}
		text += purposeNames[bit]
	}
	if text == "" {
		return "none"
	}
	return text
}

// ParsePurpose returns the purpose with this name.
func ParsePurpose(name string) (Purpose, error) {
	n, err := parseName(purposeNames[:], name, "purpose")
	return Purpose(n), err
}
