package apiv1

// PersonHeader names the person for whom a call changes exceptions. It is not a field, because a program
// that extends an exception sends all its fields back.
const PersonHeader = "risknet-person-bin"

// Author returns the certificate's name, and then the person in brackets.
func (o *OverrideOrigin) Author() string {
	if o.GetPerson() == "" {
		return o.GetCertificate()
	}
	return o.Certificate + " (" + o.Person + ")"
}
