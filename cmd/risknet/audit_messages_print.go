package main

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"io"
	"strings"

	"github.com/risknet/risknet/audit"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/partner"
	"github.com/risknet/risknet/risk"
)

// correspondenceJSON contains the messages that two institutions exchanged about one hold or one
// warning. A hold is a request to delay the payout for a purchase order.
type correspondenceJSON struct {
	ID             string               `json:"about"`
	What           string               `json:"what"` // hold or warning
	From           string               `json:"from"`
	To             string               `json:"to"`
	State          string               `json:"state"` // empty if the first message is missing or not valid
	Orders         []string             `json:"orders"`
	RequestMissing bool                 `json:"request_missing,omitempty"`
	BothSides      bool                 `json:"both_sides"`          // a node of each institution supplied its messages
	NotAsked       []string             `json:"not_asked,omitempty"` // institutions that could not be reached
	Messages       []partnerMessageJSON `json:"messages"`
	OK             bool                 `json:"ok"` // no error was found in the messages that were read

	currency string // currency of a hold; empty for a warning
}

type partnerMessageJSON struct {
	At          string `json:"at"`
	From        string `json:"from"`
	What        string `json:"what"`
	Amount      int64  `json:"amount,omitempty"`
	Currency    string `json:"currency,omitempty"`
	Code        uint32 `json:"code,omitempty"`
	Hours       uint32 `json:"hours,omitempty"`
	Until       string `json:"until,omitempty"`
	Ref         string `json:"reference,omitempty"`
	PaidBy      string `json:"paid_by,omitempty"`
	OrderAmount int64  `json:"order_amount,omitempty"`
	Reason      string `json:"reason,omitempty"`
	Late        bool   `json:"late,omitempty"` // the money was returned after the end of the hold
	Note        string `json:"words,omitempty"`
	SHA256      string `json:"sha256"`
	SignedBy    string `json:"signed_by,omitempty"`
	Received    string `json:"received_at,omitempty"`
	ReceivedBy  string `json:"received_by,omitempty"`
	MissingAt   string `json:"missing_at,omitempty"` // the institution that lacks the message
	Error       string `json:"error,omitempty"`

	cause error
}

func newCorrespondenceJSON(c *audit.Correspondence) correspondenceJSON {
	out := correspondenceJSON{ID: c.About, What: "hold", Orders: append([]string{}, c.Messages[0].Orders...), RequestMissing: !c.HasOpeningMessage(),
		BothSides: len(c.NotAsked) == 0, NotAsked: c.NotAsked, OK: true}
	out.From, out.To = c.Parties()
	if c.IsWarning() {
		out.What = "warning"
	}
	switch {
	case c.Hold != nil:
		out.State, out.currency = c.Hold.State, c.Hold.Currency
	case c.Warning != nil:
		out.State = c.Warning.State
	default:
		out.OK = false
	}
	for i := range c.Messages {
		message := newPartnerMessageJSON(&c.Messages[i])
		out.OK = out.OK && message.Error == "" && message.MissingAt == ""
		out.Messages = append(out.Messages, message)
	}
	return out
}

func newPartnerMessageJSON(m *audit.AuditedMessage) partnerMessageJSON {
	message := partnerMessageJSON{At: cli.TimeText(m.AtMs), From: m.From, What: m.What, Amount: m.Amount, Currency: m.Currency, Code: m.Code, Hours: m.Hours, Until: cli.TimeText(m.UntilMs), Ref: m.Reference,
		PaidBy: m.PaidBy, OrderAmount: m.OrderAmount, Reason: m.Reason, Late: m.Late, Note: m.Words, SHA256: hex.EncodeToString(m.Hash[:]), SignedBy: m.SignedBy, ReceivedBy: m.ReceivedBy, MissingAt: m.MissingAt}
	if !m.Received.IsZero() {
		message.Received = cli.TimeText(m.Received.UnixMilli())
	}
	if m.Err != nil {
		message.Error, message.cause = m.Err.Error(), m.Err
	}
	return message
}

func (c correspondenceJSON) print(w io.Writer) {
	switch {
	case c.ID == "":
		cli.Printf(w, "WRONG: messages that cannot be read\n")
	case c.RequestMissing && c.What == "hold":
		cli.Printf(w, "%s  hold from %s to %s: WRONG: the request itself is missing; messages found: %s\n", c.ID, c.From, c.To, c.messageNames())
	case c.RequestMissing:
		cli.Printf(w, "%s  warning from %s to %s: WRONG: the warning itself is missing; messages found: %s\n", c.ID, c.From, c.To, c.messageNames())
	case c.What == "hold":
		cli.Printf(w, "%s  hold from %s to %s about %s: %s\n", c.ID, c.From, c.To, cli.OneLine(strings.Join(c.Orders, ", ")), c.stateText())
	default:
		cli.Printf(w, "%s  warning from %s to %s about %s: %s\n", c.ID, c.From, c.To, cli.OneLine(strings.Join(c.Orders, ", ")), c.stateText())
	}
	for _, institution := range c.NotAsked {
		cli.Printf(w, "  ONLY ONE SIDE: no node of %s could be reached\n", institution)
	}
	for _, m := range c.Messages {
		fmt.Fprintf(w, "  %s  %s: %s; %s\n", m.At, m.From, m.description(c.currency), m.proofText())
		if m.What == partner.Ask || m.What == partner.Warn {
			cli.Printf(w, "    why: %s\n", shared.ReasonText(m.Code, m.Note))
		} else if m.Note != "" {
			cli.Printf(w, "    note: %s\n", cli.OneLine(m.Note))
		}
	}
}

func (c correspondenceJSON) stateText() string {
	if c.State == "" {
		return cli.Tr("state not verified")
	}
	return auditedMessageTerm(c.State)
}

func (c correspondenceJSON) messageNames() string {
	var names []string
	for _, m := range c.Messages {
		names = append(names, auditedMessageTerm(m.What))
	}
	return strings.Join(names, ", ")
}

// description summarizes a message, leaving out the sender's note.
func (m *partnerMessageJSON) description(currency string) string {
	text := auditedMessageTerm(m.What)
	if m.Late {
		text = cli.Tr("%s after the end of the hold", text)
	}
	if m.Amount != 0 {
		text += " " + partner.Amount(m.Amount, currency)
	}
	if m.Reason != "" {
		text += " " + cli.OneLine(m.Reason)
	}
	if m.Until != "" {
		text = cli.Tr("{audited message}%s until %s", text, m.Until)
	}
	if m.Ref != "" {
		text = cli.Tr("{audited message}%s, reference %s", text, cli.OneLine(m.Ref))
	}
	if m.What == partner.Confirmed {
		text += fmt.Sprintf(" %d %s", m.Code, handlingResultName(m.Code))
	}
	if m.PaidBy != "" {
		text += cli.Tr("; order total %s, paid by a customer of %s", partner.Amount(m.OrderAmount, currency), cli.OneLine(m.PaidBy))
	}
	return text
}

func handlingResultName(code uint32) string {
	for _, r := range risk.HandlingResults() {
		if uint32(r.Code) == code {
			return cli.InLocale(r.English, r.Chinese)
		}
	}
	return ""
}

// proofText describes a message's signature and receipt. It also reports any institution that is
// missing the message.
func (m *partnerMessageJSON) proofText() string {
	var text string
	switch {
	case m.Error != "":
		text = cli.Tr("WRONG: %v", m.cause)
	case m.Received != "":
		text = cli.Tr("signed by %s, received at %s by %s", m.SignedBy, m.Received, m.ReceivedBy)
	default:
		text = cli.Tr("signed by %s, not delivered yet", m.SignedBy)
	}
	if m.MissingAt == m.From && m.MissingAt != "" {
		text += cli.Tr("; WRONG: %s signed this message but no longer has it", m.From)
	} else if m.MissingAt != "" {
		text += cli.Tr("; WRONG: %s acknowledged this message but no longer has it", m.MissingAt)
	}
	return text
}

// auditedMessagesInChinese has the names of messages and states that [partner.StateLabel] lacks.
var auditedMessagesInChinese = map[string]string{
	partner.Ask: "请求止付", partner.Withdraw: "撤回", partner.Extend: "延长", partner.Allow: "批准",
	partner.Warn: "发出通知", partner.Seen: "核查中", partner.Sent: "已发送", partner.Delivered: "已送达",
	partner.Granted: "同意延长",
}

// auditedMessageTerm returns the name of a message or a state, beside the Chinese one in a Chinese locale.
func auditedMessageTerm(name string) string {
	chinese := cmp.Or(auditedMessagesInChinese[name], partner.StateLabel(name).Chinese())
	return cli.TermBeside(strings.ReplaceAll(name, "_", " "), chinese)
}
