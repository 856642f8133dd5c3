// Package report renders plans and results as Markdown for pull request comments and step
// summaries, as text for terminals, and as JSON.
//
// Programs that deploy CDK apps should start at [github.com/org/cdkd-action/engine].
//
// It is pure: it takes a [result.Run] and returns text. An outline decides what a run has to say,
// and names resources by construct path. Text and Markdown only lay it out. Markdown starts with the
// verdict and continues in order of importance, so that truncation loses the least. Text ends with
// the verdict, because a terminal shows the last lines.
//
// Two rules apply to all untrusted text, such as names, values and messages.
//
// Secrets are never shown. Every format is rendered from a redacted copy of the run, in which known
// secrets, values at sensitive paths and apparent credentials are replaced by placeholders.
// Placeholders can be compared, so a hidden value still shows as changed.
//
// Untrusted text is never markup. In Markdown it appears only in code spans, fences or escaped
// HTML, or is escaped so that it forms no mention, reference or link. Control and bidirectional
// characters are removed.
package report
