package risk

import (
	"fmt"
	"slices"

	"github.com/risknet/risknet/internal/i18n"
)

// Signer identifies one key that signs a command. Reporter is the id of the key's institution.
type Signer struct {
	Reporter  ID
	Key       ID
	Algorithm Algorithm
}

// Command is a request to change the replicated state. Its encoding is called the header, and the
// author signs these bytes. The header holds the fields that must stay readable forever. Data that
// may have to be erased is sent separately, in one [Body] for each item. The header contains only a
// salted hash of each body. The byte layout is:
//
//	u8 version=1 | network 32 | author 16 | i64 time | i64 not_after |
//	u8 signers { reporter 16 | key 16 | u8 algorithm } |
//	u8 kind | params by kind | u16 items { item }
//
// The first signer is a key of the author. The header lists all signers, so nobody can remove a
// signature in transit. Time and NotAfter are in Unix milliseconds.
type Command struct {
	Network  Hash // id of the [FoundNetwork] command; zero in that command
	Author   ID   // pseudonymous id of the sending institution
	Time     int64
	NotAfter int64
	Signers  []Signer
	Params   Params
	Items    []Item
}

// Params holds the fields that are specific to one kind of command.
type Params interface {
	Kind() CommandKind
	appendTo(dst []byte) []byte
	read(*reader)

	// apply changes the state. If it refuses the command, it must do so before its first write. It
	// must have the same result on every node, so it must not depend on a clock, on the iteration
	// order of a map or on floating point.
	apply(*stateMachine) error
}

// Encode returns the header, which is the bytes to sign. It returns an error if the command breaks
// a limit of the format, so that nobody signs an invalid command.
func (c *Command) Encode() ([]byte, error) {
	header := c.appendTo(make([]byte, 0, 256+len(c.Items)*maxItemBytes))
	if _, err := DecodeCommand(header); err != nil {
		return nil, err
	}
	return header, nil
}

func (c *Command) appendTo(dst []byte) []byte {
	dst = append(dst, codecVersion)
	dst = append(dst, c.Network[:]...)
	dst = append(dst, c.Author[:]...)
	dst = putI64(dst, c.Time)
	dst = putI64(dst, c.NotAfter)
	dst = append(dst, uint8(len(c.Signers)))
	for _, s := range c.Signers {
		dst = append(dst, s.Reporter[:]...)
		dst = append(dst, s.Key[:]...)
		dst = append(dst, uint8(s.Algorithm))
	}
	dst = append(dst, uint8(c.Params.Kind()))
	dst = c.Params.appendTo(dst)
	dst = putU16(dst, uint16(len(c.Items)))
	for i := range c.Items {
		dst = c.Items[i].appendTo(dst)
	}
	return dst
}

// DecodeCommand decodes and validates a header. It refuses unknown enumeration values, exceeded
// limits and trailing bytes.
func DecodeCommand(header []byte) (*Command, error) {
	if len(header) > MaxHeaderBytes {
		return nil, refuse(Malformed, "command", "the command is %d bytes; at most %d are allowed, so send fewer items", len(header), MaxHeaderBytes)
	}
	r := readerOf("command", header)
	r.version()
	c := &Command{Network: r.hash(), Author: r.id(), Time: r.i64(), NotAfter: r.i64()}
	c.Signers = readSigners(r)
	c.Params = readParams(r, CommandKind(r.u8()))
	count := r.count(MaxItems, minItemBytes)
	c.Items = make([]Item, count)
	for i := range c.Items {
		c.Items[i] = readItem(r)
	}
	if err := r.done(); err != nil {
		return nil, err
	}
	return c, c.validate()
}

// readParams reads the fields that are specific to the kind of command.
//
// A reader that is passed to an interface method escapes to the heap, so Params.read gets a copy of
// r. Most commands are of KindListings. They avoid that allocation by a direct call.
func readParams(r *reader, kind CommandKind) Params {
	spec := kind.spec()
	if spec.params == nil {
		r.fail("this protocol does not support command kind %d", kind)
		return nil
	}
	p := spec.params()
	if listings, ok := p.(*Listings); ok {
		listings.read(r)
		return p
	}
	readerCopy := *r
	p.read(&readerCopy)
	*r = readerCopy
	return p
}

func readSigners(r *reader) []Signer {
	n := int(r.u8())
	if n == 0 || n > MaxSigners {
		r.fail("the command has %d signers; 1 to %d are allowed", n, MaxSigners)
		return nil
	}
	signers := make([]Signer, n)
	for i := range signers {
		signers[i] = Signer{Reporter: r.id(), Key: r.id(), Algorithm: Algorithm(r.u8())}
		if signers[i].Algorithm != Ed25519 {
			r.fail("unsupported signature algorithm %d; this protocol supports only 1 (Ed25519)", signers[i].Algorithm)
		}
	}
	return signers
}

// validate performs the validation that does not need the replicated state.
func (c *Command) validate() error {
	if c.Time <= 0 || c.Time > MaxTimeMillis {
		return refuse(BadLifetime, "time", "must be in milliseconds since 1970, up to the year 9999")
	}
	if c.NotAfter < c.Time || c.NotAfter-c.Time > MaxCommandValidityMillis {
		return refuse(BadLifetime, "not_after", "the expiry must be 0 to 24 hours after the command's time")
	}
	if c.Signers[0].Reporter != c.Author {
		return refuse(Malformed, "signers", "the first signer must be the author")
	}
	for i, s := range c.Signers {
		for _, other := range c.Signers[:i] {
			if s.Key == other.Key && s.Reporter == other.Reporter {
				return refuse(Malformed, "signers", "key %s appears twice", s.Key)
			}
		}
	}
	// Item operations form groups, each identified by its main operation. A command accepts one
	// group, or no items if mainOp is zero.
	mainOp := c.Params.Kind().spec().mainItemOp
	for i := range c.Items {
		if itemOperations[c.Items[i].Op].mainItemOp != mainOp {
			return refuse(Malformed, fmt.Sprintf("items[%d]", i), "a %s command cannot carry this item", c.Params.Kind())
		}
	}
	switch {
	case mainOp == 0 && len(c.Items) > 0:
		return refuse(Malformed, "items", "a %s command must not have items", c.Params.Kind())
	case mainOp == ItemDocument && len(c.Items) != 1:
		return refuse(Malformed, "items", "a %s command must have exactly one item", c.Params.Kind())
	case mainOp != 0 && len(c.Items) == 0:
		return refuse(Malformed, "items", "a %s command must have at least one item", c.Params.Kind())
	}
	return nil
}

// CommandID returns the id of a command. It is the hash of the signed bytes.
func CommandID(header []byte) Hash { return hashWithDomain(domainCommand, header) }

// CommandKind is the kind of a command. The ledger contains these numbers, so they never change.
type CommandKind uint8

// The kinds of commands.
const (
	KindFoundNetwork  CommandKind = 1  // found (create) a network; the first entry of its ledger
	KindAdmit         CommandKind = 2  // admit an institution under a pseudonymous reporting id
	KindAddKey        CommandKind = 3  // add a key of an institution
	KindRetireKey     CommandKind = 4  // retire a key of an institution
	KindPutNode       CommandKind = 5  // add a node, or change its address or its right to vote
	KindRemoveNode    CommandKind = 6  // remove a node
	KindListings      CommandKind = 7  // report, revise, suspend, resume and lift listings
	KindPublishRules  CommandKind = 8  // publish a rule set, without activating it
	KindActivateRules CommandKind = 9  // activate a published rule set
	KindRollbackRules CommandKind = 10 // go back to the previous rule set
	KindOpenEpoch     CommandKind = 11 // start using a new key for hashing identifiers
	KindCloseEpoch    CommandKind = 12 // stop using an old key for hashing identifiers
	KindRaiseProtocol CommandKind = 13 // upgrade the network to a newer protocol version
	KindResetTime     CommandKind = 14 // set the network's time

	// From protocol 2 on:
	KindRecordApplication CommandKind = 15 // record the application of an institution
	KindChangeStage       CommandKind = 16 // change the admission stage of an institution
	KindRevokeCertificate CommandKind = 17 // revoke a TLS certificate
	KindSetPolicy         CommandKind = 18 // set how much weight reports carry
	KindSetMaxLifetimes   CommandKind = 19 // set the maximum lifetime of listings per risk code
	KindFeedback          CommandKind = 20 // report measures taken because of listings
	KindProtect           CommandKind = 21 // add or remove protection of subjects against reports

	// From protocol 3 on:
	KindSetInstitutionCodes CommandKind = 22 // change the directory of institution codes

	// From protocol 4 on:
	KindReplaceHubKeys CommandKind = 23 // replace lost hub keys, if the voting nodes agree

	// From protocol 5 on:
	KindRestoreRules CommandKind = 24 // activate any rule set that was active before
	KindSwitchRule   CommandKind = 25 // turn one rule off for a while, or on again

	// From protocol 6 on:
	KindComplain         CommandKind = 26 // open complaints about listings
	KindAnswerComplaints CommandKind = 27 // act on complaints; see [ComplaintAct]
	KindSetHolidays      CommandKind = 28 // set the holidays, which do not count towards deadlines
	KindSetSealingKey    CommandKind = 29 // set an institution's public encryption key
	KindErase            CommandKind = 30 // destroy the content of listings and complaints
	KindFindings         CommandKind = 31 // report an institution's findings about listings

	// From protocol 7 on:
	KindSetProducts CommandKind = 32 // add products that need a permission
	KindPermits     CommandKind = 33 // grant, refuse and revoke these permissions
	KindCloseDays   CommandKind = 34 // publish hashes of an institution's daily totals

	// From protocol 8 on:
	KindUndo           CommandKind = 35 // revert a reporter's changes to listings
	KindSetRulesStage  CommandKind = 36 // roll out a rule set, or limit how many payments it may stop
	KindRollbackPolicy CommandKind = 37 // go back to the previous policy for weighing reports
	KindSetPurposes    CommandKind = 38 // change what an institution may use the data for
	KindExtend         CommandKind = 39 // extend listings without changing their content

	// From protocol 9 on:
	KindEndImport    CommandKind = 40 // mark the end of an import
	KindStrikeErrors CommandKind = 41 // strike out errors of a reporter

	// From protocol 11 on:
	KindTestimony CommandKind = 42 // become a witness for reported payees
)

const commandKindCount = CommandKind(len(commands))

// commandSpec describes a kind of command. The command's fields, encoding and effect are defined by
// its [Params] type.
type commandSpec struct {
	name     string
	purpose  string // for messages, such as "activate rule sets"
	chinese  string // the purpose in Chinese
	params   func() Params
	protocol uint32            // the protocol that introduced the command
	authors  []InstitutionRole // roles that may send it; see also [stateMachine.authorize]
	// quorum is true if the command always needs signatures from several keys of the hub, the
	// network's operator. The required number was set when the network was created. See also
	// [stateMachine.needsQuorum].
	quorum bool
	// Some commands carry a list of items, such as one item per report. mainItemOp selects the
	// group of operations that the items may have; see itemOperations. For example, ItemPublish also
	// permits ItemLift. Zero means that no items are allowed.
	mainItemOp ItemOp
}

var (
	hubOnly       = []InstitutionRole{RoleHub}
	hubAndMembers = []InstitutionRole{RoleHub, RoleMember}
	allRoles      = []InstitutionRole{RoleHub, RoleMember, RoleAuditor}
)

// commands is indexed by kind. KindFoundNetwork has no authors, because no roles exist before the
// network is created. KindPermits needs no quorum, because a permission is easy to revoke and moves
// no money by itself.
var commands = [...]commandSpec{
	KindFoundNetwork:  {name: "found", purpose: "found the network", chinese: "创建网络", params: newParams[FoundNetwork], protocol: 1},
	KindAdmit:         {name: "admit", purpose: "admit institutions", chinese: "接入机构", params: newParams[Admit], protocol: 1, authors: hubOnly},
	KindAddKey:        {name: "add_key", purpose: "add keys", chinese: "登记密钥", params: newParams[AddKey], protocol: 1, authors: allRoles},
	KindRetireKey:     {name: "retire_key", purpose: "retire keys", chinese: "停用密钥", params: newParams[RetireKey], protocol: 1, authors: allRoles},
	KindPutNode:       {name: "put_node", purpose: "register nodes", chinese: "登记节点", params: newParams[NodeRecord], protocol: 1, authors: hubOnly},
	KindRemoveNode:    {name: "remove_node", purpose: "remove nodes", chinese: "移除节点", params: newParams[RemoveNode], protocol: 1, authors: hubOnly},
	KindListings:      {name: "listings", purpose: "report or end listings", chinese: "报送或解除名单记录", params: newParams[Listings], protocol: 1, authors: hubAndMembers, mainItemOp: ItemPublish},
	KindPublishRules:  {name: "publish_rules", purpose: "publish rule sets", chinese: "发布规则集", params: newParams[PublishRules], protocol: 1, authors: hubOnly, mainItemOp: ItemDocument},
	KindActivateRules: {name: "activate_rules", purpose: "activate rule sets", chinese: "启用规则集", params: newParams[ActivateRules], protocol: 1, authors: hubOnly},
	KindRollbackRules: {name: "rollback_rules", purpose: "roll back rule sets", chinese: "回退规则集", params: newParams[RollbackRules], protocol: 1, authors: hubOnly},
	KindOpenEpoch:     {name: "open_epoch", purpose: "open token epochs", chinese: "启用令牌密钥", params: newParams[OpenEpoch], protocol: 1, authors: hubOnly, quorum: true},
	KindCloseEpoch:    {name: "close_epoch", purpose: "close token epochs", chinese: "停用令牌密钥", params: newParams[CloseEpoch], protocol: 1, authors: hubOnly, quorum: true},
	KindRaiseProtocol: {name: "raise_protocol", purpose: "raise the protocol version", chinese: "升级协议", params: newParams[RaiseProtocol], protocol: 1, authors: hubOnly, quorum: true},
	KindResetTime:     {name: "reset_time", purpose: "reset the network's time", chinese: "重设网络时间", params: newParams[ResetTime], protocol: 1, authors: hubOnly, quorum: true},

	KindRecordApplication: {name: "apply", purpose: "record applications", chinese: "提交接入申请", params: newParams[RecordApplication], protocol: 2, authors: hubOnly},
	KindChangeStage:       {name: "advance", purpose: "change an institution's stage", chinese: "变更机构准入阶段", params: newParams[ChangeStage], protocol: 2, authors: hubOnly},
	KindRevokeCertificate: {name: "revoke_certificate", purpose: "revoke certificates", chinese: "吊销证书", params: newParams[RevokeCertificate], protocol: 2, authors: hubOnly},
	KindSetPolicy:         {name: "set_policy", purpose: "set the policy", chinese: "设定共享策略", params: newParams[SetPolicy], protocol: 2, authors: hubOnly, quorum: true},
	KindSetMaxLifetimes:   {name: "set_lives", purpose: "set maximum listing lifetimes", chinese: "设定名单记录有效期", params: newParams[SetMaxLifetimes], protocol: 2, authors: hubOnly, quorum: true},
	KindFeedback:          {name: "feedback", purpose: "report measures taken because of listings", chinese: "提交处置反馈", params: newParams[Feedback], protocol: 2, authors: hubAndMembers},
	KindProtect:           {name: "protect", purpose: "protect subjects", chinese: "设定保护名单", params: newParams[Protect], protocol: 2, authors: hubOnly, quorum: true, mainItemOp: ItemProtect},

	KindSetInstitutionCodes: {name: "set_institution_codes", purpose: "change the directory of institution codes", chinese: "变更机构代码目录", params: newParams[SetInstitutionCodes], protocol: 3, authors: hubOnly, quorum: true},

	KindReplaceHubKeys: {name: "replace_hub_keys", purpose: "replace lost hub keys", chinese: "更换清算机构遗失的密钥", params: newParams[ReplaceHubKeys], protocol: 4, authors: hubOnly, quorum: true},

	KindRestoreRules: {name: "restore_rules", purpose: "restore earlier rule sets", chinese: "恢复历史规则集", params: newParams[RestoreRules], protocol: 5, authors: hubOnly},
	KindSwitchRule:   {name: "switch_rule", purpose: "turn individual rules off and on", chinese: "停用或恢复单条规则", params: newParams[SwitchRule], protocol: 5, authors: hubOnly},

	KindComplain:         {name: "complain", purpose: "open complaints", chinese: "提出异议申诉", params: newParams[Complain], protocol: 6, authors: hubAndMembers, mainItemOp: ItemSealedText},
	KindAnswerComplaints: {name: "answer_complaints", purpose: "answer complaints", chinese: "答复异议申诉", params: newParams[AnswerComplaints], protocol: 6, authors: hubAndMembers, mainItemOp: ItemSealedText},
	KindSetHolidays:      {name: "set_closed_days", purpose: "set the holidays that do not count toward deadlines", chinese: "设定不计期限的日期", params: newParams[SetHolidays], protocol: 6, authors: hubOnly, quorum: true},
	KindSetSealingKey:    {name: "set_sealing_key", purpose: "set sealing keys", chinese: "登记加密密钥", params: newParams[SetSealingKey], protocol: 6, authors: allRoles},
	KindErase:            {name: "erase", purpose: "destroy the content of listings", chinese: "销毁内容", params: newParams[Erase], protocol: 6, authors: hubOnly, quorum: true},
	KindFindings:         {name: "findings", purpose: "report findings about listings", chinese: "提交核查结果", params: newParams[Findings], protocol: 6, authors: hubAndMembers},

	KindSetProducts: {name: "set_products", purpose: "register products", chinese: "登记产品", params: newParams[SetProducts], protocol: 7, authors: hubOnly, quorum: true},
	KindPermits:     {name: "permits", purpose: "grant acquirers access to products", chinese: "向收单机构开放产品", params: newParams[Permits], protocol: 7, authors: hubOnly},
	KindCloseDays:   {name: "close_days", purpose: "submit daily payment totals", chinese: "报送日结数据", params: newParams[CloseDays], protocol: 7, authors: hubAndMembers},

	KindUndo: {name: "undo", purpose: "undo changes to listings", chinese: "撤回名单变更", params: newParams[Undo], protocol: 8, authors: hubAndMembers},

	KindSetRulesStage:  {name: "stage_rules", purpose: "roll out rule sets in stages", chinese: "分阶段启用规则集", params: newParams[SetRulesStage], protocol: 8, authors: hubOnly},
	KindRollbackPolicy: {name: "rollback_policy", purpose: "restore the previous policy", chinese: "回退共享策略", params: newParams[RollbackPolicy], protocol: 8, authors: hubOnly},
	KindSetPurposes:    {name: "set_purposes", purpose: "change an institution's purposes", chinese: "变更机构的数据用途", params: newParams[SetPurposes], protocol: 8, authors: hubOnly, quorum: true},

	KindExtend: {name: "extend", purpose: "extend listings", chinese: "延长名单记录有效期", params: newParams[Extend], protocol: 8, authors: hubAndMembers},

	KindEndImport:    {name: "end_import", purpose: "mark the end of an import", chinese: "标记导入结束", params: newParams[EndImport], protocol: 9, authors: hubAndMembers},
	KindStrikeErrors: {name: "strike_errors", purpose: "strike out an institution's errors", chinese: "核销机构的误报记录", params: newParams[StrikeErrors], protocol: 9, authors: hubOnly, quorum: true},

	KindTestimony: {name: "testimony", purpose: "testify for reported payees", chinese: "为被报送的收款方作证", params: newParams[Testimony], protocol: 11, authors: hubAndMembers},
}

// newParams returns a pointer to a new zero T.
func newParams[T any, P interface {
	*T
	Params
}]() Params {
	return P(new(T))
}

// spec returns the kind's entry in commands. The entry is empty if the kind is unknown.
func (k CommandKind) spec() *commandSpec {
	if k >= commandKindCount {
		k = 0
	}
	return &commands[k]
}

func (k CommandKind) String() string {
	if name := k.spec().name; name != "" {
		return name
	}
	return fmt.Sprintf("command(%d)", uint8(k))
}

// Protocol returns the protocol that introduced this kind of command, or 0 if the kind is unknown.
func (k CommandKind) Protocol() uint32 { return k.spec().protocol }

// Description describes the command's purpose for messages, such as "activate rule sets".
func (k CommandKind) Description() string {
	if purpose := k.spec().purpose; purpose != "" {
		return purpose
	}
	return "send a " + k.String() + " command"
}

// DescriptionInChinese returns Description in Chinese, such as 启用规则集.
func (k CommandKind) DescriptionInChinese() string { return k.spec().chinese }

// refuseRole returns the refusal for an author whose role may not send the command. The text lists
// the permitted roles.
func (k CommandKind) refuseRole() error {
	plural := [...]i18n.Text{RoleHub: i18n.Textf("{roles}the hub"), RoleMember: i18n.Textf("{roles}members"), RoleAuditor: i18n.Textf("{roles}auditors")}
	var roles i18n.Text
	for i, role := range k.spec().authors {
		if i == 0 {
			roles = plural[role]
		} else {
			roles = i18n.Textf("{roles}%s and %s", roles, plural[role])
		}
	}
	purpose := i18n.Pair(k.Description(), k.DescriptionInChinese())
	return refuse(NotPermitted, "author", "only %s may %s; use a profile with the required role", roles, purpose)
}

// Authorship is a row of the table of permissions. It says who may send one kind of command.
type Authorship struct {
	Kind   CommandKind
	Roles  []InstitutionRole
	Quorum bool    // whether [Network.Threshold] hub keys must sign
	To     []Stage // for [KindChangeStage], the target stages that need the quorum
	Least  int     // minimum number of signing keys, even if the threshold is lower
}

// CommandPermissions returns a table of the permissions for all kinds of commands, for display.
func CommandPermissions() []Authorship {
	var table []Authorship
	for kind := KindAdmit; kind < commandKindCount; kind++ {
		row := Authorship{Kind: kind, Roles: slices.Clone(kind.spec().authors), Quorum: kind.spec().quorum || kind == KindAdmit}
		if kind == KindChangeStage {
			row.Quorum, row.To = true, thresholdStages()
		}
		if kind == KindProtect {
			row.Least = ProtectionSigners
		}
		table = append(table, row)
	}
	return table
}

func thresholdStages() (stages []Stage) {
	for stage := StageApplied; stage <= StageExited; stage++ {
		if stageNeedsQuorum[stage] {
			stages = append(stages, stage)
		}
	}
	return stages
}

// StageRights lists the commands that an institution may send in a stage, and the stages that can
// follow. It does not apply to the hub.
type StageRights struct {
	Stage Stage
	May   []CommandKind // allowed commands; the institution's role must also permit them
	Ways  []Stage       // possible next stages
}

// Stages returns a table of all stages, for display.
func Stages() []StageRights {
	var table []StageRights
	for stage := StageApplied; stage <= StageExited; stage++ {
		row := StageRights{Stage: stage, Ways: slices.Clone(nextStages[stage])}
		for kind := KindFoundNetwork; kind < commandKindCount; kind++ {
			if stageAllows[stage](kind) && slices.Contains(kind.spec().authors, RoleMember) {
				row.May = append(row.May, kind)
			}
		}
		table = append(table, row)
	}
	return table
}
