package strict

import "github.com/org/cdkd-action/internal/sandbox/observed"

// answer returns the response that AWS was observed to give.
func answer(r observed.Refusal) Rejection {
	return Rejection{r.Status, r.Code, r.Message, r.Source}
}
