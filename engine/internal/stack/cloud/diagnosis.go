package cloud

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"

	"github.com/org/cdkd-action/engine/internal/stack/run"
	"github.com/org/cdkd-action/internal/provider"
)

// statuses holds, by logical ID, the last status that each resource's provider reported while
// waiting for AWS to finish an operation.
type statuses struct {
	mu   sync.Mutex
	last map[string]string
}

func (s *statuses) set(logicalID, status string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.last == nil {
		s.last = map[string]string{}
	}
	s.last[logicalID] = status
}

// TakeStatus returns and clears the last status or AWS error that a resource's provider reported
// while waiting.
func (c *Client) TakeStatus(logicalID string) string {
	c.statuses.mu.Lock()
	defer c.statuses.mu.Unlock()
	defer delete(c.statuses.last, logicalID)
	return c.statuses.last[logicalID]
}

const logLines = 20

// lineViewer returns the function that prints a resource's diagnostic output, or nil if the run's
// log may be public.
func (c *Client) lineViewer(logicalID, typ string) func(source, lines string) {
	if !c.env.Config.ContainerLogs {
		return nil
	}
	return func(source, lines string) {
		c.report.Observe(run.Event{Kind: run.Notice, LogicalID: logicalID, Type: typ, Text: "last lines of " + source + ":"})
		c.report.Observe(run.Event{Kind: run.ResourceLog, LogicalID: logicalID, Type: typ, Log: lines})
	}
}

// logViewer returns a function that prints the end of a resource's CloudWatch log stream, or nil if
// container logs are disabled. Only the first nonempty stream is printed, because each task of a
// crashing ECS service logs the same lines.
func (c *Client) logViewer(logicalID, typ string) func(context.Context, provider.LogStream) {
	show := c.lineViewer(logicalID, typ)
	if show == nil {
		return nil
	}
	return func(ctx context.Context, stream provider.LogStream) {
		if c.logShown.Has(logicalID) {
			return
		}
		switch lines, err := c.tail(ctx, stream); {
		case provider.AccessDenied(err):
			c.logShown.Add(logicalID)
			c.report.Observe(run.Event{Kind: run.Notice, LogicalID: logicalID, Type: typ, Text: fmt.Sprintf("reading %s needs logs:GetLogEvents", stream)})
		case len(lines) > 0:
			c.logShown.Add(logicalID)
			show(stream.String(), strings.Join(lines, "\n"))
		}
	}
}

// tail returns the last lines of a stream. GetLogEvents may return empty pages before them.
func (c *Client) tail(ctx context.Context, stream provider.LogStream) (lines []string, _ error) {
	client := provider.Client(c.env.Session(stream.Region), cloudwatchlogs.NewFromConfig)
	in := &cloudwatchlogs.GetLogEventsInput{LogGroupName: &stream.Group, LogStreamName: &stream.Name, Limit: aws.Int32(logLines)}
	for range 3 {
		out, err := client.GetLogEvents(ctx, in)
		if err != nil {
			return nil, err
		}
		for _, event := range out.Events {
			lines = append(lines, strings.TrimRight(aws.ToString(event.Message), "\r\n"))
		}
		if lines != nil || aws.ToString(out.NextBackwardToken) == aws.ToString(in.NextToken) {
			break
		}
		in.NextToken = out.NextBackwardToken
	}
	return lines, nil
}
