// Package risk defines the data of the network, and the rules by which commands change it.
//
// The data are what institutions send to each other (commands, listings, rule sets, nodes) and what
// a node answers to a payment (verdict, reasons, advice). [Step] applies one signed command to a
// state. The result depends only on the command and on this state, so all nodes come to the same
// state. The package has no clock, no random numbers, no locks, no goroutines, and no input or
// output. Times are arguments, in milliseconds since 1970.
//
// The package also encodes and decodes the data. Each signed or hashed value has exactly one
// encoding, and a decoder refuses all others. The layouts are described at the types, and
// testdata/vectors has examples that must not change.
//
// # Groups of files
//
//   - The state machine: step.go, state.go, record.go, due.go, refusal.go, law.go and the law_*.go files
//   - Commands and their encoding: command.go, params.go, signed.go, item.go, body.go, leaf.go, codec.go,
//     id.go
//   - Listings: listing.go, case.go, link.go, addedcard.go, cause.go, onboarding.go, termination.go,
//     settlement.go
//   - Imports and undo: comparison.go, extend.go, importmarks.go, undo.go, correction.go, earlierversions.go
//   - Disputes: complaint.go, ruling.go, rulingstate.go, suspension.go, cleared.go, protect.go
//   - Weights: policy.go, weigh.go, weighbest.go, reputation.go, penalties.go, feedback.go, rest.go,
//     testimony.go, witnesses.go
//   - The network: admission.go, hubkeys.go, sealingkey.go, institutioncodes.go, permit.go, rulesets.go,
//     closeddays.go, protocol.go, limits.go
//   - Checks: token.go, payment.go, facts.go, words.go, advice.go, amountlimit.go
//   - Names and texts: codes.go, formernames.go, listingtext.go, chinese.go
//
// # Applying a command
//
// [Step] first verifies the command's network, signatures and time, and that it is no duplicate. A failure
// here adds no leaf, because somebody other than the author may have caused it. Step then verifies the keys
// and the author's permission, and makes the change. A rejection at this stage is recorded as a leaf. The
// state's time is the latest stamp of an accepted command.
//
// A new kind of command needs a new protocol version. The hub raises the version with a command, and all
// replicas switch at that leaf. Until then, every program treats the new kind as malformed.
//
// If the hub loses its keys, the voters' operators approve new ones. All voters must sign, except that one
// institution's voters may be absent, and the signers must be a majority. So a few operators cannot take over
// the hub. An outside verifier cannot follow the hub's keys past such a replacement, because it cannot know
// which nodes were voters.
//
// # Frozen formats
//
//   - The header ([Command]) is the signed bytes. It names all signers, so nobody can strip a cosignature.
//     Its hash is the command's id, which nodes remember for at most 24 hours.
//   - An [Item] is the permanent part of a report. It has no token.
//   - A [Body] holds all other fields. The header has only its salted hash, so a body can be destroyed
//     without invalidating a proof.
//   - A [Leaf] holds header, signatures, stamp, outcomes and state digest. An outcome contains all that a
//     replay needs without the body. A final run of equal outcomes is stored once, so read them with
//     [AllOutcomes].
//
// # Why listings work this way
//
//   - The state machine does not weigh reports. Confidence is a pure function of a subject's listings and the
//     time, so it is not stored, and a replay needs no bodies for it.
//   - Only the hub's reports carry an authority's weight. Otherwise any member could claim it.
//   - Each identifier of a [Case] has its own listing, so a check needs no further lookup. A case about a
//     place, such as a terminal, expires a fixed time after the second-earliest date that its reporters give,
//     so one wrong date cannot end it early. Its reports expire together, or late ones would keep a cleaned
//     terminal listed.
//   - A link is an ordinary report that copies its source's state, so the index, complaints and replay need
//     no special handling for it.
//   - Testimony is stored under a listing, in one record of at most [MaxWitnesses], and a check merges the
//     records of the payee's listings. Lapse, cancellation and the witness's stage are evaluated on reading,
//     so they need no command.
//   - Expired reports do not count against witnesses, although testimony outlasts a weak report. Counting
//     them would stop more of a lasting scam with few complaints, but also more honest payments. Their
//     reporters only abstain.
//   - A listing stores one ruling, with a fingerprint of the evidence that the hub saw. Each report is
//     compared with that fingerprint, not with the previous report. Otherwise omitting a reference for one
//     night would turn it into new evidence. A separate table of rulings would need a hash of the token in
//     the ledger, which could never be erased.
//   - An [Undo] restores earlier versions, which are kept for seven days. If a complaint, the hub or an
//     erasure ends a listing, these are destroyed, so that an undo cannot reinstate it.
//   - An [Extend] also names listings whose expiry is unchanged. That shows an undo which listings of an
//     import appeared in a later import too.
//   - A new table of maximum lifetimes applies only to new reports, so a mistake in it cannot end a listing.
//   - A suspended institution's listings remain, because the fraud that it reported still happened.
//
// # Prepaid funds
//
// One source's report of danger to prepaid funds delays settlement for 72 hours. A renewal or a new report does
// not restart the delay. If the subject is protected or has an exception, only an authority's report causes a
// delay. A complaint ends the delay if the reporter's response is overdue, or if the hub makes the advice
// milder.
package risk
