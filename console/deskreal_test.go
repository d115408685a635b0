//go:build guides

package console_test

import (
	"path"
	"regexp"
	"testing"

	"github.com/risknet/risknet/testnet/desktest"
)

func TestOnePersonContestsAComplaintAndTwoConcede(t *testing.T) {
	site := desktest.New(t).Start()
	network := &complaintNetwork{t: t, network: &testNetwork{Local: site.Network, t: t}}
	hub := openLink(t, network.startConsole("hub"), "")
	officer, approver := site.SignIn("olga", "officers"), site.SignIn("arno", "approvers")
	answer := func(merchant, act string) (complaint string, result desktest.Page) {
		network.reportMerchant("member-1", merchant)
		listing := officer.Post("listings", "kind", "merchant", "value", merchant).Find(`listings/([\d.]+)\?`)
		prepared := hub.postWithDocument(200, "complaints/papers", "", "", "do", "object", "listing", listing, "ground", "cured")
		hub.post(200, regexp.MustCompile(`complaints/objected/\d+`).FindString(prepared))
		network.network.awaitSync()
		complaint = officer.Get("complaints").Find(`(complaints/\w{32})"`)
		officer.Await(complaint, "Accept the complaint")
		confirmation := officer.Upload("complaints/papers", "do", "answer", "id", path.Base(complaint), "act", act)
		return complaint, officer.Post(complaint, "act", act, "seen", confirmation.Find(`name="seen" value="(\w+)"`))
	}
	complaint, proposal := answer("0102/M-2", "concede")
	officer.Get(complaint).Want(200, "Awaiting approval", "Accept the complaint")
	seen := approver.Get(proposal.Path).Want(200, "0102/M-2", "Current listings: 1").Find(`name="seen" value="(\w+)"`)
	approver.Post(proposal.Path+"/release", "seen", seen).Want(200, "proposed by olga, approved by arno")
	if officer.Get(complaint).Has("Accept the complaint") {
		t.Error("the complaint is still open")
	}

	_, contested := answer("0102/M-1", "confirm facts_checked")
	contested.Want(200, "Respond to a complaint", "<bdi>olga</bdi>")
}
