package risk

import "time"

// These are the limits of the network. A node with different limits would compute different
// outcomes, so a change needs a new protocol version.
//
// A listing is one institution's entry on a [List] about one subject, such as a merchant. The
// reporter is that institution, and the hub is the institution that operates the network. A check
// is a query about a payment. docs/reference/glossary.md explains the other terms.
const (
	// MaxItems is the largest number of items in one command.
	MaxItems = 512
	// MaxLeafBytes is the maximum size of a leaf, which is an entry of the ledger. The C2SP
	// tlog-tiles format cannot serve larger entries.
	MaxLeafBytes = 65_535
	// MaxHeaderBytes is the maximum size of an encoded [Command]. The rest of a leaf is needed for
	// signatures and outcomes.
	MaxHeaderBytes = 56_000
	// MaxBodyBytes is the maximum size of an encoded [ListingBody].
	MaxBodyBytes = 2_048
	// MaxRuleSetBytes is the maximum size of the source text of a rule set.
	MaxRuleSetBytes = 256 << 10
	// MaxEntryBytes is the maximum size of an entry in the Raft log, which is a command with the
	// bodies of its items.
	MaxEntryBytes = 1 << 20
	// MaxSigners is the largest number of keys that sign one command, including the author's key.
	MaxSigners = 8
	// MaxKeys is the largest number of keys that one institution may have at a time.
	MaxKeys = 16
	// MaxLiveEpochs is the largest number of token keys in use at a time; see [Epoch].
	MaxLiveEpochs = 2
	// MaxRemovals is the largest number of expired records that one command removes from one table.
	// For [EarlierVersion] records, the limit grows by the number of versions that the command saves.
	MaxRemovals = 64
	// MaxActRemovals is the largest number of [MeasureRecord] entries that one command removes
	// together with expired listings. Each entry records an act taken because of a listing.
	MaxActRemovals = 256
	// MaxNameBytes is the maximum length of a name or an address.
	MaxNameBytes = 255
	// MaxTextBytes is the maximum length of a free text in a listing.
	MaxTextBytes = 512
	// MaxLifetimeCodes is the largest number of risk codes in [MaxLifetimes].
	MaxLifetimeCodes = 256
	// MaxProtections is the largest number of [Protection] records, including ended protections
	// that have not been removed yet. Every node keeps all protections in memory, so checks need no
	// disk read or index for them.
	MaxProtections = 4_096
	// MaxCode is the largest risk code for merchants, from protocol 2 on. A reporter could list one
	// subject under every code, so MaxCode and [MaxPersonCode] also limit the number of its listings
	// about that subject.
	MaxCode = 999
	// MaxListingsPerReporter is the largest number of listings that a check reads for one reporter
	// and one subject. The check reads them sorted by list and code. Each reporter counts only
	// once, regardless of how many listings it has.
	MaxListingsPerReporter = 32
	// MaxOpenComplaints is the largest number of open complaints that an institution may have filed
	// under its own reporter id.
	MaxOpenComplaints = 50
	// MaxSealedTextBytes is the maximum size of a body with the encrypted text of a complaint. It
	// allows for 8 KiB of text and for the keys that decrypt the text.
	MaxSealedTextBytes = 12 << 10
	// MaxKeyShares is the number of times that the keys to a complaint's texts can be shared with
	// more readers. The last [KeySharesReservedForHub] times are reserved for the hub, so that
	// other readers cannot use up the limit.
	MaxKeyShares            = 16
	KeySharesReservedForHub = 8
	// MaxSealingKeyBytes is the maximum length of a sealing key, which is a public key for
	// encrypting the texts of complaints.
	MaxSealingKeyBytes = 2_048
	// MaxErased is the largest number of listings that one command can erase. The same limit
	// applies separately to complaints.
	MaxErased = 256
	// MaxHolidays is the largest number of holiday periods; see [Holidays].
	MaxHolidays = 8
	// MaxProducts is the largest number of payment products, including the built-in products.
	// MaxProductIDBytes is the maximum length of a product id. It is needed because rules receive
	// all of an acquirer's product ids in one string.
	MaxProducts       = 32
	MaxProductIDBytes = 32
	// MaxPermits is the largest number of permissions for acquirers to use products. Every node
	// keeps all of them in memory. MaxPermitChanges is the largest number of permissions that one
	// command can change.
	MaxPermits       = 16_384
	MaxPermitChanges = 64
	// MaxEvidence is the largest number of pieces of evidence in one listing.
	MaxEvidence = 8
	// MaxRulesOff is the largest number of rules that can be turned off within
	// [RuleOffAgainMillis].
	MaxRulesOff = 32
	// MaxStagedInstitutions is the largest number of institutions in a staged rollout. These
	// institutions use a new rule set before the rest of the network does.
	MaxStagedInstitutions = 64
	// MaxCaseIdentifiers is the largest number of identifiers in one [Case]. A case is the group of
	// listings from one report.
	MaxCaseIdentifiers = 16
	// MaxParallelListings is the largest number of additional listings that have the same reporter,
	// list, code and subject as an existing listing. They belong to other cases or sources; see
	// [Case]. A check reads all of them.
	MaxParallelListings = 7
	// MaxLinks is the largest number of merchant numbers that the hub can link to one case.
	MaxLinks = 16
	// MaxEarlierVersions is the largest number of earlier versions kept per listing. It allows
	// for a week of nightly changes, plus two other changes. See [EarlierVersion].
	MaxEarlierVersions = 9
	// MaxRemovedVersions is the largest number of earlier versions that one command may erase when
	// it ends listings permanently.
	MaxRemovedVersions = MaxItems * MaxEarlierVersions
	// MaxIndirectChanges is the largest number of listings that one command can change
	// indirectly, because they share a case with a target of the command or are linked to that case.
	MaxIndirectChanges = 384
)

// An IP prefix or a domain is broad if it is shorter than these limits, in bits or labels; see
// [Scope.Broad].
const (
	BroadIPv4Bits = 16
	BroadIPv6Bits = 32
	BroadLabels   = 2
	// BroadSigners is the number of hub keys that must sign a listing with a broad scope.
	BroadSigners = 2
)

// ProtectionSigners is the smallest number of hub keys that must sign a protection.
const ProtectionSigners = 2

// These are the limits on times and durations, in milliseconds.
const (
	// MaxAheadMillis is how far the time of a command may be ahead of the network's time.
	MaxAheadMillis = int64(5 * time.Minute / time.Millisecond)
	// MaxCommandValidityMillis is how long a signed command may stay valid.
	MaxCommandValidityMillis = int64(24 * time.Hour / time.Millisecond)
	// MaxTimeMillis is the latest valid time, the end of the year 9999. Adding one of these
	// durations to a valid time cannot overflow.
	MaxTimeMillis = int64(253_402_300_799_999)
	// MaxRetireAheadMillis is how far in the future the retirement of a key may be scheduled.
	MaxRetireAheadMillis = int64(366 * 24 * time.Hour / time.Millisecond)
	// MaxListingMillis is the maximum lifetime of a listing. [MaxLifetimes] can shorten it.
	MaxListingMillis = int64(5 * 366 * 24 * time.Hour / time.Millisecond)
	// MaxRuleOffMillis is the longest time for which one command can turn a rule off. If fewer than
	// [Network.Threshold] hub keys sign the command, the time counts from when the rule was first
	// turned off. Turning the rule on in between does not restart this time.
	MaxRuleOffMillis = int64(24 * time.Hour / time.Millisecond)
	// RuleOffAgainMillis is a cooldown that starts when a rule is first turned off. During the
	// cooldown, turning the rule off for another MaxRuleOffMillis requires [Network.Threshold] hub
	// keys.
	RuleOffAgainMillis = int64(7 * 24 * time.Hour / time.Millisecond)
	// Offices are closed during a holiday period. MaxClosedMillis is the maximum length of such a
	// period, and ClosedApartMillis is the minimum gap between two of them.
	MaxClosedMillis   = int64(14 * 24 * time.Hour / time.Millisecond)
	ClosedApartMillis = int64(14 * 24 * time.Hour / time.Millisecond)
	// MaxPermitMillis is the maximum lifetime of an acquirer's permission to use a product.
	MaxPermitMillis = int64(3 * 366 * 24 * time.Hour / time.Millisecond)
	// MaxProtectionMillis is the maximum lifetime of a protection.
	MaxProtectionMillis = int64(366 * 24 * time.Hour / time.Millisecond)
	// RetentionMillis is how long the record of a listing is kept after the listing has expired or
	// ended. The record is needed to answer disputes about the listing.
	RetentionMillis = int64(180 * 24 * time.Hour / time.Millisecond)
)

// These are the limits of a check and of the rules that it runs.
const (
	// MaxSubjects is the largest number of subjects in one check.
	MaxSubjects = 16
	// MaxTokenLookups is the largest number of tokens (hashed identifiers) that one check looks up.
	MaxTokenLookups = 512
	// MaxRules is the largest number of rules in one rule set.
	MaxRules = 2_000
	// MaxRuleIDBytes is the maximum length of a rule's id.
	MaxRuleIDBytes = 64
	// MaxRuleCost is the largest estimated cost of one rule, in the cost units of the Common
	// Expression Language (CEL).
	MaxRuleCost = 1_000
	// MaxRuleBytes is the maximum length of a rule's expression.
	MaxRuleBytes = 4_096
	// MaxRuleNodes is the largest number of nodes in a rule's expression tree.
	MaxRuleNodes = 256
)

// ProtocolVersion is the newest protocol version that this program supports. A released protocol never
// changes, so a new command or record belongs to protocol 14, which is not released yet. The versions add:
//
//	 1  institutions, keys, nodes, listings, rule sets and token keys
//	 2  staged onboarding, suspended listings, revoked certificates, policies, lifetimes, feedback, protections
//	 3  normalized identifiers, institution codes, cases, and reasons for lifting
//	 4  new keys for a hub that has lost its keys; undoing an institution's suspension
//	 5  two signers for a new rule set, and turning off single rules
//	 6  complaints, and erasing listings
//	 7  products, and hashes of closed days
//	 8  undoing imports, extending many listings at once, staged rule sets, cases at rest, links
//	 9  paid counters, limits in the hub's rules, compressed imports, errors that expire
//	10  counters of declines, frauds and refunds in the hub's rules
//	11  duties and caps, rulings that hold until there is new evidence, witnesses
//	12  advice that the caller can act on, and listings for onboarding that do not fade
//	13  declared counters in the hub's rules, undoing extensions, rules that stay off in a new set
//	14  declared counters of declines, chargebacks, frauds and refunds in the hub's rules; former tokens, absorbed codes
const ProtocolVersion uint32 = 14
