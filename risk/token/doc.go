// Package token converts identifiers into tokens. A listing has the token of its subject, and
// checks look up tokens.
//
// [Normalise] changes an identifier to the one spelling that all institutions use. It refuses
// identifiers that cannot exist, such as a card with a wrong check digit. A [Hasher] then computes
// the [risk.Token] with the secret of a [Key] that only members have. A [Keyring] does both:
// [Keyring.TokenForListing] returns the token for a listing, and [Keyring.AppendLookups] all tokens that a check must
// look up.
//
// The package neither stores nor logs identifiers. No error has an identifier or a part of it: an
// error names the kind, the problem and what to do. [Subject] and [Key] do not print their secret
// data.
//
// The normal form of a normal value is the value itself. Spellings that people consider equal have
// one token, or else share a second one; see [Keyring.PlainTokens]. Identifiers with invisible characters are refused.
//
// The normal forms are part of the network's formats. If you change one, increase [Version], which
// is part of every token. testdata/vectors.txt has examples that must not change. The data about
// phone numbers and Unicode is in modules with fixed versions, which choose it by the version of
// Go. If an update changes a normal form, this counts as such a change.
//
// All functions can be used from any goroutine. They never block.
//
// # Format
//
// A token is the first 16 bytes of HMAC-SHA256(epoch key, version | kind | length | value).
//
// Released clients compute the normal forms, so a listing matches other spellings through a second token, of
// the subject's plain form (plain.go). With a separate listing for each form, both would have to be lifted
// and disputed. With a mapping between tokens, a member could give any subject the listings or the protection
// of another.
//
// # Fast paths
//
//   - ASCII identifiers have their own code for normal forms. FuzzShortWays compares it with the general
//     code.
//   - lanes.go hashes up to eight identifiers at once, with AVX-512 and outside FIPS mode.
//     TestLanesAgreeWithTheStandardLibraryAndKeepNoValue and FuzzManyLookupsEqualSingleOnes compare it with
//     the standard library's HMAC.
package token
