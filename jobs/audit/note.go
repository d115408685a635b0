package audit

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

// Some commands carry an explanatory text: either a plain note, or the encrypted (sealed) text of a
// complaint.

// opsWithNote are the operations whose items carry a text. Only the text of ItemSealedText is encrypted.
var opsWithNote = []risk.ItemOp{risk.ItemLift, risk.ItemSuspend, risk.ItemResume, risk.ItemUnprotect, risk.ItemSealedText}

// noteIndex returns the index of the first accepted item that carries a text, or -1.
func noteIndex(leaf *risk.Leaf, command *risk.Command) int {
	for i := range min(len(leaf.Outcomes), len(command.Items)) {
		if leaf.Outcomes[i].Status != risk.Refused && slices.Contains(opsWithNote, command.Items[i].Op) {
			return i
		}
	}
	return -1
}

// addNote stores the command's text in line.Why, if the node still has the text and the caller may
// read it.
func (l *Log) addNote(ctx context.Context, line *Line, leaf *risk.Leaf, command *risk.Command) error {
	index := noteIndex(leaf, command)
	if line.Why != "" || index < 0 || l.noBodies.Load() {
		return nil
	}
	bodies, err := l.Bodies(ctx, line.Leaf)
	if _, isForbidden := errors.AsType[*ForbiddenError](err); isForbidden {
		l.noBodies.Store(true)
		return nil
	}
	if err != nil {
		return err
	}
	for i := range min(len(bodies), len(command.Items)) {
		if !bodies[i].Erased() && bodies[i].Commit() != command.Items[i].Commitment {
			return newBadLeaf(line.Leaf, i18n.Textf("the text that the node returned differs from the signed text"))
		}
	}
	if command.Items[index].Op == risk.ItemSealedText {
		line.Why, line.Sealed = l.decrypter.decryptTexts(ctx, command.Params, bodies)
	} else if index < len(bodies) {
		line.Why = string(bodies[index].Data)
	}
	return nil
}

// complaintDecrypter decrypts complaint texts with the session's keys. A nil *complaintDecrypter
// decrypts nothing.
type complaintDecrypter struct {
	session *Session
	node    apiv1.ComplaintsClient // nil until it is needed
	conn    io.Closer
}

// decryptTexts returns the complaint texts in a command. It sets sealed if any of them could not be
// decrypted.
func (d *complaintDecrypter) decryptTexts(ctx context.Context, params risk.Params, bodies []risk.Body) (text string, sealed bool) {
	var summaries []string
	for i, body := range bodies {
		id, ok := complaintID(params, i)
		if !ok || len(body.Data) == 0 {
			continue
		}
		content := d.decryptItem(ctx, id, body.Data)
		if content == nil {
			sealed = true
		} else if summary := summarise(content); summary != "" && !slices.Contains(summaries, summary) {
			summaries = append(summaries, summary)
		}
	}
	return strings.Join(summaries, "; "), sealed
}

// complaintID returns the complaint that an item belongs to. It returns false if the item is not
// part of a complaint, or is a [risk.ShareKeys] item, which contains keys but no text.
func complaintID(params risk.Params, item int) (id risk.ID, ok bool) {
	switch p := params.(type) {
	case *risk.Complain:
		if item < len(p.Filings) {
			return p.Filings[item].Complaint, true
		}
	case *risk.AnswerComplaints:
		if item < len(p.Answers) {
			return p.Answers[item].Complaint, p.Answers[item].Act != risk.ShareKeys
		}
	}
	return id, false
}

func summarise(content *client.ComplaintContent) string {
	var attachmentNames []string
	for _, paper := range content.Papers {
		attachmentNames = append(attachmentNames, paper.Name)
	}
	return cmp.Or(content.Text, strings.Join(attachmentNames, ", "))
}

// decryptItem decrypts the text of an item. It returns nil if no key fits.
func (d *complaintDecrypter) decryptItem(ctx context.Context, complaint risk.ID, body []byte) *client.ComplaintContent {
	if d == nil || len(d.session.Profile.SealingKeys) == 0 {
		return nil
	}
	if content, err := d.session.Profile.DecryptContent(body); err == nil {
		return content
	}
	return d.decryptWithSharedKey(ctx, complaint, body)
}

// decryptWithSharedKey decrypts a text to which this institution was granted access only later. The key is
// stored in a later step of the complaint, so decryptWithSharedKey fetches the whole complaint from the node.
func (d *complaintDecrypter) decryptWithSharedKey(ctx context.Context, complaint risk.ID, body []byte) *client.ComplaintContent {
	if d.node == nil {
		conn, err := client.DialNode(d.session.Profile.Endpoint, d.session.TLS)
		if err != nil {
			return nil
		}
		d.node, d.conn = apiv1.NewComplaintsClient(conn), conn
	}
	record, err := d.node.GetComplaint(ctx, &apiv1.GetComplaintRequest{Id: complaint.String()})
	if err != nil {
		return nil // the text is optional
	}
	for i, step := range d.session.Profile.DecryptSteps(record) {
		// Find the step whose encrypted text (Words) is body, and return its decrypted text.
		if step.Words != nil && string(record.Steps[i].Words) == string(body) {
			return step.Words
		}
	}
	return nil
}

func (d *complaintDecrypter) close() {
	if d != nil && d.conn != nil {
		_ = d.conn.Close() // no call is under way
	}
}
