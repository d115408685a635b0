package apiv1

// AwaitsComplaintResponse reports whether the entry is about a complaint in which the institution must act next.
func (x *InboxEntry) AwaitsComplaintResponse() bool {
	return x.GetWhat() == "complaint_waits" || x.GetWhat() == "complaint_late"
}
