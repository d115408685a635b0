package desk_test

import "testing"

func TestAnEndedProposalShowsWhatWasProposed(t *testing.T) {
	site, officer, approver := startTeam(t)
	const set = "name: ours\non_error: {pre: step_up, in: step_up, post: observe}\nrules:\n# ask 13905718888\n" +
		"  - {id: large, phase: [pre, in], when: payment.amount > 500000, advice: deny, reason: {en: All., zh: 全部。}}\n"
	rule := officer.Upload("own-rules", "do", "propose", "source", set)
	upload := report(officer, "file", casino+"\n0102/SECOND\n")
	exception := proposeException(officer, casino, "allow")
	for _, proposal := range []string{rule.Path, upload.Path, exception.Path} {
		approver.Post(proposal+"/reject", "reason", "no papers").Want(200)
	}
	site.Restart()
	officer = site.SignIn("olga", "officers")
	officer.Get(rule.Path).Want(200, "id: large", "payment.amount > 500000")
	officer.Get(upload.Path).Want(200, "Newly listed</dt><dd><bdi>2<")
	officer.Get(exception.Path).Find(`Merchant <code>(#\w{6})`)
	wantNotStored(site, "CASINO", "SECOND", "13905718888")
}
