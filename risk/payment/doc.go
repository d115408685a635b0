// Package payment defines a payment, its payer and its finding. A node stores checks and outcomes, and
// [Group] folds them into payments by the rule in docs/reference/counters.md.
//
// Package stored converts a node's decisions. The velocity counters apply the same rule in their own
// allocation-free code, which is tested against this package.
//
// Payments are derived when checks are read, so a correction of the rule also applies to old records. This
// package does not import api/v1, so package check and the backtest can use it. Package outcome defines the
// results and their precedence. TestCountersAgreeWithPackagePayment compares the counters with [Group].
//
//   - A payment has two amounts. Limits count the largest amount that was not refused, so a second check for
//     a small amount cannot free the part of a limit that a large first check has used.
//   - Ambiguity depends on the customer, not the payment. Released libraries name the payer in an outcome
//     only after the node has rejected it, and other programs never do. So an outcome without a payer is
//     accepted if all attempts belong to one customer, as with several cards and one phone number. The order
//     of events then determines the attempt; see [Assign].
//   - An outcome without a time may be a redelivery. It is ignored only if the same result was seen before
//     and a conflicting one is now current. If a retry has no result yet, a redelivered decline is counted,
//     because it looks exactly like a decline of the retry.
//   - A row of a file must be recognizable, or a row that repeats an approved payment would look like a
//     second payment. A decision counts as a row if its payment time is more than a minute before the check.
//     Where that guess would be wrong, the node sets the decision's field past.
package payment
