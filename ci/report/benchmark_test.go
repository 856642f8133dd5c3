package report

import (
	"fmt"
	"strings"
	"testing"

	"github.com/org/cdkd-action/engine/plan"
	"github.com/org/cdkd-action/engine/result"
)

// largeRun returns a diff of 5,000 changes in ten stacks. No two updates are the same, so none is grouped.
func largeRun() *result.Run {
	run := &result.Run{Command: "diff"}
	for s := range 10 {
		p := &plan.Plan{Stack: fmt.Sprint("Stack", s), Region: "eu-west-1"}
		for i := range 500 {
			c := &plan.Change{LogicalID: fmt.Sprintf("Queue%dA1B2C3D4", i), Path: fmt.Sprintf("%s/Queue%d/Resource", p.Stack, i), Type: "AWS::SQS::Queue", Action: plan.Update}
			delay := changed("DelaySeconds", "0", fmt.Sprint(i+1))
			switch i % 10 {
			case 0:
				c.Action, c.Path = plan.Delete, ""
			case 1:
				c.Action, delay.Replaces = plan.Replace, true
				c.Properties = []plan.PropertyChange{delay}
			case 2, 3:
				c.Action, c.Desired = plan.Create, object(`{"DelaySeconds":1,"RedrivePolicy":{"deadLetterTargetArn":{"Fn::GetAtt":["Queue1A1B2C3D4","Arn"]}}}`)
			default:
				c.Properties = []plan.PropertyChange{delay, changed("Tags", `[{"Key":"team","Value":"a"}]`, `[{"Key":"team","Value":"b"}]`)}
			}
			p.Changes = append(p.Changes, c)
		}
		run.Add(&result.Stack{Name: p.Stack, Region: p.Region, Outcome: result.Success, Changed: true, Plan: p})
	}
	return run
}

func BenchmarkRender5000Changes(b *testing.B) { benchmarkRender(b, largeRun()) }

func BenchmarkRender5000ChangesInStages(b *testing.B) {
	run := largeRun()
	for i, s := range run.Stacks {
		s.DisplayName = fmt.Sprintf("Stage%d/Stack%d", i/2, i%2)
		for _, c := range s.Plan.Changes {
			c.Path = strings.Replace(c.Path, s.Name, s.DisplayName, 1)
		}
	}
	benchmarkRender(b, run)
}

func benchmarkRender(b *testing.B, run *result.Run) {
	for name, render := range map[string]func(*result.Run) string{"text": Text, "markdown": Markdown} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				render(run)
			}
		})
	}
}
