package risk

import "time"

// The limits of the network. A node with other numbers would compute other outcomes, so a change
// needs a new protocol.
const (
	// MaxItems is the largest number of items in one command.
	MaxItems = 512
	// MaxLeafBytes is the largest leaf that C2SP tlog-tiles can serve.
	MaxLeafBytes = 65_535
	// MaxHeaderBytes leaves room in the leaf for signatures and outcomes.
	MaxHeaderBytes = 56_000
	// MaxBodyBytes is the largest body of a listing item.
	MaxBodyBytes = 2_048
	// MaxRuleSetBytes is the largest source text of a rule set.
	MaxRuleSetBytes = 256 << 10
	// MaxEntryBytes is the largest entry in the log: a command with its bodies.
	MaxEntryBytes = 1 << 20
	// MaxSigners is the largest number of signers, including the author.
	MaxSigners = 8
	// MaxKeys is the number of keys that one institution may hold at a time.
	MaxKeys = 16
	// MaxLiveEpochs is the number of token keys in use at a time.
	MaxLiveEpochs = 2
	// MaxRemovals is the number of expired records of one table that a command removes.
	MaxRemovals = 64
	// MaxActRemovals is the number of [MeasureRecord] records that a command removes with expired
	// listings.
	MaxActRemovals = 256
	// MaxNameBytes bounds each name and address.
	MaxNameBytes = 255
	// MaxTextBytes bounds each free text in a listing.
	MaxTextBytes = 512
	// MaxLifetimeCodes is the largest number of codes that have a maximum lifetime of their own.
	MaxLifetimeCodes = 256
	// MaxProtections is the largest number of protections in the state, including ended ones until
	// they are removed. Every node keeps them in memory, so a check does not read them from disk,
	// and the state has no index of them.
	MaxProtections = 4_096
	// MaxCode is the largest risk code of merchants, from protocol 2 on. With [MaxPersonCode] and
	// the three lists, it limits the number of listings that one reporter can make of a subject.
	MaxCode = 999
	// MaxListingsPerReporter is how many listings of one reporter about one subject a check reads, in the order
	// of list and code. A reporter counts only once, however many listings it has.
	MaxListingsPerReporter = 32
	// MaxOpenComplaints is how many complaints an institution may have open under its own
	// reporting id.
	MaxOpenComplaints = 50
	// MaxSealedTextBytes is the largest body with a sealed text: 8 KiB of text, and the keys that open
	// it.
	MaxSealedTextBytes = 12 << 10
	// MaxKeyShares is how often the texts of a complaint can be shared. The last [KeySharesReservedForHub] times
	// are for the hub, so that no other reader can use them up.
	MaxKeyShares            = 16
	KeySharesReservedForHub = 8
	// MaxSealingKeyBytes is the greatest length of a sealing key.
	MaxSealingKeyBytes = 2_048
	// MaxErased is how many listings, and how many complaints, one command can erase.
	MaxErased = 256
	// MaxHolidays is the largest number of closed periods; see [Holidays].
	MaxHolidays = 8
	// MaxProducts is the largest number of products, including the built-in ones. Rules get the ids
	// of all products of an acquirer in one text, so MaxProductIDBytes limits the length of an id.
	MaxProducts       = 32
	MaxProductIDBytes = 32
	// MaxPermits is the largest number of permissions, which every node keeps in memory.
	// MaxPermitChanges is how many of them one command can change.
	MaxPermits       = 16_384
	MaxPermitChanges = 64
	// MaxEvidence is the number of pieces of evidence in one listing.
	MaxEvidence = 8
	// MaxRulesOff is how many rules may have been off within [RuleOffAgainMillis].
	MaxRulesOff = 32
	// MaxStagedInstitutions is at how many institutions a rule set can be in force before it is everywhere.
	MaxStagedInstitutions = 64
	// MaxCaseIdentifiers is the number of identifiers in one case.
	MaxCaseIdentifiers = 16
	// MaxParallelListings is how many listings with the same reporter, list, code and subject can be beside
	// another one, for other cases or sources; see [Case]. A check reads all of them.
	MaxParallelListings = 7
	// MaxLinks is the number of merchant numbers that the hub can link to one case.
	MaxLinks = 16
	// MaxEarlierVersions is how many earlier versions of a listing are kept: a change every night for a week,
	// and two more. See [EarlierVersion].
	MaxEarlierVersions = 9
	// MaxRemovedVersions is how many earlier versions one command may destroy, because their listings
	// have ended for good.
	MaxRemovedVersions = MaxItems * MaxEarlierVersions
	// MaxIndirectChanges is how many listings a command can change that it does not name. They change
	// because they belong to the cases of the named ones.
	MaxIndirectChanges = 384
)

// The bounds of the prefix rule; see [Scope.Broad].
const (
	BroadIPv4Bits = 16
	BroadIPv6Bits = 32
	BroadLabels   = 2
	// BroadSigners is the number of hub keys that must sign a broad listing.
	BroadSigners = 2
)

// ProtectionSigners is the smallest number of hub keys that must sign a protection.
const ProtectionSigners = 2

// The bounds of the time rule, in milliseconds.
const (
	// MaxAheadMillis is how far an author's clock may be ahead of the network's.
	MaxAheadMillis = int64(5 * time.Minute / time.Millisecond)
	// MaxCommandValidityMillis is how long a signed command may stay valid.
	MaxCommandValidityMillis = int64(24 * time.Hour / time.Millisecond)
	// MaxTimeMillis is the last time that the formats hold: the end of the year
	// 9999. Below it no sum of a time and a bound here overflows.
	MaxTimeMillis = int64(253_402_300_799_999)
	// MaxRetireAheadMillis is how far ahead the end of a key may be set.
	MaxRetireAheadMillis = int64(366 * 24 * time.Hour / time.Millisecond)
	// MaxListingMillis is the maximum lifetime of a listing; policy may shorten it.
	MaxListingMillis = int64(5 * 366 * 24 * time.Hour / time.Millisecond)
	// MaxRuleOffMillis is the longest time for which a rule can be turned off. With fewer hub keys
	// than the founding threshold, the rule is on again this time after it was first turned off,
	// even if it was on in between.
	MaxRuleOffMillis = int64(24 * time.Hour / time.Millisecond)
	// RuleOffAgainMillis is the time after which fewer keys can turn the rule off again. It is also
	// counted from when the rule was first turned off.
	RuleOffAgainMillis = int64(7 * 24 * time.Hour / time.Millisecond)
	// MaxClosedMillis is the longest closed period, and ClosedApartMillis the shortest time between
	// two.
	MaxClosedMillis   = int64(14 * 24 * time.Hour / time.Millisecond)
	ClosedApartMillis = int64(14 * 24 * time.Hour / time.Millisecond)
	// MaxPermitMillis is the longest time for which a product can be opened to an acquirer.
	MaxPermitMillis = int64(3 * 366 * 24 * time.Hour / time.Millisecond)
	// MaxProtectionMillis is the maximum lifetime of a protection.
	MaxProtectionMillis = int64(366 * 24 * time.Hour / time.Millisecond)
	// RetentionMillis is how long a listing's record stays after its expiry or
	// its end, so that a dispute about it can still be answered.
	RetentionMillis = int64(180 * 24 * time.Hour / time.Millisecond)
)

// The bounds of a check and of the rules that it runs.
const (
	// MaxSubjects is the number of subjects in one check.
	MaxSubjects = 16
	// MaxTokenLookups is the number of tokens that the subjects of one check ask for.
	MaxTokenLookups = 512
	// MaxRules is the number of rules in one rule set.
	MaxRules = 2_000
	// MaxRuleIDBytes is the longest id of a rule.
	MaxRuleIDBytes = 64
	// MaxRuleCost is the largest estimated cost of one rule, in CEL cost units.
	MaxRuleCost = 1_000
	// MaxRuleBytes is the longest expression of one rule.
	MaxRuleBytes = 4_096
	// MaxRuleNodes is the number of nodes in one rule's expression tree.
	MaxRuleNodes = 256
)

// ProtocolVersion is the newest protocol that this code applies.
const ProtocolVersion uint32 = 8
