package partner

import apiv1 "github.com/risknet/risknet/api/v1"

// This file keeps the names of earlier releases working.

// Deprecated: Use [HoldState].
type Holding = HoldState

// Deprecated: Use [WarningState].
type Warned = WarningState

// Deprecated: Use [Retention].
const Keep = Retention

// Deprecated: Use [MaxOrderNumberBytes].
const MaxOrder = MaxOrderNumberBytes

// Deprecated: Use [MaxNoteBytes].
const MaxWords = MaxNoteBytes

// Deprecated: Use [WarningAnswerPeriod].
const WarningOpen = WarningAnswerPeriod

// Deprecated: Use [MaxOfficialHoldDuration].
const MaxReference = MaxOfficialHoldDuration

// Deprecated: Use [ToLookUpOrder].
const ToLookUp = ToLookUpOrder

// Deprecated: Use [Confirmed].
const Done = Confirmed

// Deprecated: Use [AllowInAdvance].
const Accept = AllowInAdvance

// Deprecated: Use [MaxHoldHours].
const MaxHours = MaxHoldHours

// Deprecated: Use [ValidateEffect].
func Counts(list []Message, encoded []byte) error { return ValidateEffect(list, encoded) }

// Deprecated: Use [IsClosing].
func Ends(m *apiv1.PartnerMessage) bool { return IsClosing(m) }

// Deprecated: Use [CanAddMessage].
func HasRoom(m *apiv1.PartnerMessage, count int) bool { return CanAddMessage(m, count) }

// Deprecated: Use [IsAskerError].
func NotTheirs(reason string) bool { return IsAskerError(reason) }

// Deprecated: Use [IsOpening].
func Opens(m *apiv1.PartnerMessage) bool { return IsOpening(m) }

// Deprecated: Use [HaveSameParties].
func SameTwo(a, b *apiv1.PartnerMessage) bool { return HaveSameParties(a, b) }

// Deprecated: Use [Validate].
func Valid(m *apiv1.PartnerMessage) error { return Validate(m) }

// Deprecated: Use [HoldState.IsFullyAllowed].
func (h *HoldState) Allowed() bool { return h.IsFullyAllowed() }

// Deprecated: Use [HoldState.ValidateHoldAllowed].
func (h *HoldState) MayHold(now, until int64) error { return h.ValidateHoldAllowed(now, until) }

// Deprecated: Use [HoldState.IsOpen].
func (h *HoldState) Open() bool { return h.IsOpen() }

// Deprecated: Use [HoldState.ViewFor].
func (h *HoldState) SeenBy(institution string) *apiv1.Hold { return h.ViewFor(institution) }

// Deprecated: Use [HoldState.DefaultEnd].
func (h *HoldState) Until(at int64) int64 { return h.DefaultEnd(at) }

// Deprecated: Use [HoldState.RequestedEnd].
func (h *HoldState) Wanted() int64 { return h.RequestedEnd() }

// Deprecated: Use [WarningState.ViewFor].
func (w *WarningState) SeenBy(institution string) *apiv1.OrderWarning { return w.ViewFor(institution) }
