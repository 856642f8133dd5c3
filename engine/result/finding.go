package result

// A Verdict is the result of one doctor check.
type Verdict string

// The results of a doctor check.
const (
	OK   Verdict = "ok"
	Warn Verdict = "warn" // a deploy may work, with limitations
	Fail Verdict = "fail" // a deploy would fail or misbehave
)

// A Finding describes the result of one doctor check.
type Finding struct {
	Subject string
	Verdict Verdict
	Text    string
	Remedy  string // how to fix the problem; "" if the verdict is OK
	Reason  Reason // the failure reason that a deploy would report for this problem, if any
}
