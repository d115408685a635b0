package main

// hubCode is the acquirer code of the hub, which also acts as an acquirer.
const hubCode = "0190"

// The merchants whose money is in an escrow.
const (
	escrowedMerchant = hubCode + "/7001"
	releasedMerchant = hubCode + "/7002"               // its escrow has ended
	foreignMerchant  = secondInstitutionCode + "/7003" // in an escrow of the second institution
)

const escrowClause = "fixture 示例, section 9.2"

// makeEscrows leaves a running escrow with orders in each state, and an escrow that has ended. The
// hub and the second institution each confirm a delivery to the other. The second institution's
// node must be running.
func (s *fixtureBuilder) makeEscrows() {
	for _, reporter := range []string{"member-1", "third"} { // an escrow needs two origins
		s.run(reporter, escrowedMerchant+"\n"+releasedMerchant+"\n"+foreignMerchant+"\n",
			"list", "import", "--kind", "merchant", "--code", "9", "--expires", "180d", "-")
	}
	s.startEscrow(hubAppProfile, escrowedMerchant, secondInstitutionName,
		"E-kept", "E-confirmed", "E-delivered", "E-paid", "E-refunded", "E-partly-refunded")
	s.run(secondInstitutionName, "", "escrow", "confirm", "E-confirmed", "--partner", "hub")
	s.awaitOutput("E-confirmed", hubAppProfile, "escrow", "orders", "--to-do")
	s.run(hubAppProfile, "", "escrow", "delivered", "E-delivered", "--carrier-reference", "SF1")
	s.run(hubAppProfile, "", "escrow", "delivered", "E-paid", "--carrier-reference", "SF2")
	s.run(hubAppProfile, "", "escrow", "paid", "E-paid")
	s.run(hubAppProfile, "", "escrow", "refunded", "E-refunded")
	s.run(hubAppProfile, "", "escrow", "refunded", "E-partly-refunded", "--amount", "600", "--reference", "R-1")

	s.startEscrow(hubAppProfile, releasedMerchant, "other", "E-ended")
	s.run(hubAppProfile, "", "escrow", "end", releasedMerchant, "--reason", "fixture", "--yes")

	s.startEscrow(secondInstitutionName, foreignMerchant, "hub", "E-confirmed-here")
	s.run(hubAppProfile, "", "escrow", "confirm", "E-confirmed-here", "--partner", secondInstitutionName)
	s.awaitOutput(`"accepted"`, hubAppProfile, "escrow", "confirmations")
}

// startEscrow starts an escrow with orders of 36 yuan each. paidBy is the buyers' institution.
func (s *fixtureBuilder) startEscrow(acquirer, merchant, paidBy string, orders ...string) {
	s.retry(acquirer, "escrow", "start", merchant, "--clause", escrowClause)
	for _, order := range orders {
		s.run(acquirer, "", "escrow", "add", merchant, order,
			"--paid-by", paidBy, "--amount", "3600", "--currency", "CNY")
	}
}
