package main

import (
	"fmt"
	"time"
)

// addSealingKey creates an encryption (sealing) key for an institution and adds it to the profile.
func (s *fixtureBuilder) addSealingKey(profile string) {
	s.run(profile, "", "key", "seal", "--out", s.networkPath("profiles", profile+".seal"))
	file := s.networkPath("profiles", profile+".yaml")
	s.editYAML(file, file, func(fields map[string]any) { fields["sealing_keys"] = []string{profile + ".seal"} })
}

// fileComplaints files complaints about listings and leaves the complaints in various states.
func (s *fixtureBuilder) fileComplaints() {
	attachment := s.writeFile("paper.txt", "fixture")
	openComplaint := func(ground string) string {
		listing := s.reportDevice("fixture-disputed-" + ground)
		opened := s.parseReply(s.run("third", "", "complaint", "open", "--own", "--listing", listing, "--ground", ground, "--note", "fixture 示例", "--paper", attachment))
		if s.err == nil && len(opened.Complaints) != 1 {
			s.err = fmt.Errorf("no complaint was opened about %s", listing)
		}
		if s.err != nil {
			return ""
		}
		return opened.Complaints[0].ID
	}
	openComplaint("no_reason_given")
	s.run("member-1", "", "complaint", "answer", openComplaint("not_me"), "--ask-papers", "--note", "fixture")
	s.run("member-1", "", "complaint", "answer", openComplaint("cured"), "--confirm", "not_cured", "--note", "fixture")
	s.run("member-1", "", "complaint", "answer", openComplaint("identity_stolen"), "--concede")
	decidedComplaint := openComplaint("wrong_facts")
	s.run("member-1", "", "complaint", "answer", decidedComplaint, "--confirm", "facts_checked", "--note", "fixture")
	s.run("hub", "", "complaint", "decide", decidedComplaint, "--at-most", "observe", "--note", "fixture")

	// Declare a holiday, which does not count towards the deadlines of complaints.
	holidayStart := time.Now().AddDate(0, 0, 40)
	s.run("hub", "", "complaint", "closed", holidayStart.Format(time.DateOnly)+".."+holidayStart.AddDate(0, 0, 7).Format(time.DateOnly))
	erasedListing := s.reportDevice("fixture-erased", "--note", "fixture")
	s.run("member-1", "", "list", "lift", erasedListing)
	s.run("hub", "", "complaint", "erase", "--listing", erasedListing, "--yes")
}
