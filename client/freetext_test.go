package client_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

const recordsWithNumbers = "ip,note,reference,exit_whom\n" +
	"1.2.3.4,手机13800138000,2026-17,call 13900139000\n" +
	"5.6.7.8,none,13800138000,x\n" +
	"9.9.9.9,案号2026-17,A-13800138000,x\n"

func TestPersonalNumbersAreMaskedBeforeSigning(t *testing.T) {
	network := newNetwork(t)
	o := client.RowOptions{Format: client.FormatCSV}
	first := importText(t, network, risk.KindIP, recordsWithNumbers, o)
	if first.err != nil || first.Accepted != 3 || first.Masked != 2 {
		t.Fatalf("%s, masked %d: %v", first.counts(), first.Masked, first.err)
	}
	sent := bytes.Join(network.sent, nil)
	for text, want := range map[string]bool{
		"手机13800138000": false, "手机13*******00": true, "\x0b13800138000": false,
		"A-13800138000": true, "call 13900139000": true, "案号2026-17": true,
	} {
		if bytes.Contains(sent, []byte(text)) != want {
			t.Errorf("sent bytes contain %q: got %t, want %t", text, !want, want)
		}
	}
	if second := importText(t, network, risk.KindIP, recordsWithNumbers, o); second.Unchanged != 3 {
		t.Errorf("second import of the file: %s", second.counts())
	}
}

func TestStrictImportRejectsPersonalNumbers(t *testing.T) {
	report := client.NewReport(risk.KindIP, time.Now())
	rows, err := report.OpenRows(strings.NewReader(recordsWithNumbers), time.Now(), client.RowOptions{Format: client.FormatCSV})
	if err != nil {
		t.Fatal(err)
	}
	var rejects []string
	im := &client.Importer{Template: report, Strict: true, Reject: func(r client.Reject) error {
		rejects = append(rejects, r.Reason)
		if r.Line != len(rejects)+1 {
			t.Errorf("reject %d has line %d", len(rejects), r.Line)
		}
		return nil
	}}
	result, err := im.Run(t.Context(), rows)
	if err != nil || result.Accepted != 1 || result.Rejected != 2 || result.Masked != 0 {
		t.Fatalf("%+v: %v", result, err)
	}
	if !strings.HasPrefix(rejects[0], "note: ") || !strings.HasPrefix(rejects[1], "reference: ") {
		t.Errorf("got reject reasons %q", rejects)
	}
}

// Masking happens when a command is signed, so it covers every caller and every kind of command.
func TestAllSignedTextsAreMasked(t *testing.T) {
	author := newNetwork(t).author()
	note, listing := risk.NewBody([]byte("错报，联系13800138000")), risk.ListingBody{Part: risk.CaseRoleSuspect, Purposes: risk.AllPurposes, Action: risk.Deny,
		Note: "zhang.san@example.com", Exit: risk.AppealInstructions{Whom: "13900139000"}}
	data, err := listing.Encode()
	if err != nil {
		t.Fatal(err)
	}
	body := risk.NewBody(data)
	items := []risk.Item{{Op: risk.ItemLift, Reason: risk.LiftWithdrawn, Commitment: note.Commit()}, {Op: risk.ItemPublish, Commitment: body.Commit()}}
	for _, command := range []struct {
		params risk.Params
		items  []risk.Item
		bodies []risk.Body
	}{
		{params: &risk.ChangeStage{Comment: "approved by 13800138000"}},
		{params: &risk.RevokeCertificate{Reason: "lost by zhang.san@example.com"}},
		{&risk.Listings{}, items, []risk.Body{note, body}},
	} {
		signed, err := author.Sign(command.params, command.items, command.bodies)
		if err != nil {
			t.Fatal(err)
		}
		bytesSent := signed.Encode()
		if bytes.Contains(bytesSent, []byte("13800138000")) || bytes.Contains(bytesSent, []byte("zhang.san")) {
			t.Errorf("%s: the signed command contains a personal number", command.params.Kind())
		}
		decoded, err := risk.DecodeCommand(signed.Header)
		if err != nil {
			t.Fatal(err)
		}
		for i := range decoded.Items {
			if signed.Bodies[i].Commit() != decoded.Items[i].Commitment {
				t.Errorf("%s: body %d does not match its signed commitment", command.params.Kind(), i)
			}
		}
	}
	if string(note.Data) != "错报，联系13800138000" {
		t.Error("Sign modified the caller's body")
	}
}

// Exports prefix formula-like cells with an apostrophe. An import must strip it again.
func TestEscapedCellsAreUnescaped(t *testing.T) {
	network := newNetwork(t)
	o := client.RowOptions{Format: client.FormatCSV}
	if got := importText(t, network, risk.KindPhone, "phone,note\n'+8613800138000,'=SUM(A1)\n+8613800138000,=SUM(A1)\n", o); got.Accepted != 1 || got.Unchanged != 1 {
		t.Errorf("got %s %v", got.counts(), got.rejects)
	}
}
