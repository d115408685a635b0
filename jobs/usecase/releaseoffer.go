package usecase

// HasStoppingListing reports whether a listing took part in stopping the payment. If none did, a release has nothing
// to change.
func (r Release) HasStoppingListing() bool {
	for i := range r.Decision.Subjects {
		if r.isStoppedByListing(int32(i)) {
			return true
		}
	}
	return false
}
