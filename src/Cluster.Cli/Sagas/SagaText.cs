using Cluster.Sagas;

namespace Cluster.Cli.Sagas;

/// <summary>Formats sagas for display.</summary>
internal static class SagaText
{
    /// <summary>Formats a table cell. An empty string stays empty.</summary>
    public static string Cell(string text, int width) => text.Length == 0 ? "" : KeyText.Display(text, width);

    /// <summary>Summarizes the saga's current steps or its problem.</summary>
    public static string At(SagaStatus saga)
    {
        if (saga.Problem is { } problem)
            return $"! {problem}";
        var steps = saga.Steps.Where(step => step.State is SagaStepState.Running or SagaStepState.Compensating).ToList();
        return steps.Count == 0
            ? saga.Failure ?? ""
            : string.Join(", ", steps.Select(step => step.IsStuck ? $"! {step.Name}: {step.Error}" : Name(step)));
    }

    public static string Name(SagaStepStatus step) =>
        step.Kind == SagaStepKind.Action ? step.Name : $"{step.Name} ({step.Kind.ToString().ToLowerInvariant()})";

    /// <summary>Describes a step's pending wait, the outcome of its signal wait, or its child saga. Null for other steps.</summary>
    public static string? Wait(SagaStepStatus step) => step switch
    {
        { Signal: { Payload: "null" } signal } => $"signal from {signal.By} at {Time(signal.At)}",
        { Signal: { } signal } => $"signal from {signal.By} at {Time(signal.At)}: {signal.Payload}",
        { ChildId: { } child } => $"child saga {child}",
        { HasTimedOut: true, DueAt: { } due } => $"timed out at {Time(due)}",
        { State: not SagaStepState.Running } or { IsStuck: true } => null,
        { Kind: SagaStepKind.Delay, DueAt: { } due } => $"waits until {Time(due)}",
        { Kind: SagaStepKind.Signal } => "waits for its signal"
            + (step.DueAt is { } timeout ? $" until {Time(timeout)}" : "")
            + (step.PayloadExample is { } example ? $", with a payload like {example}" : ""),
        _ => null,
    };

    private static string Time(DateTimeOffset time) => $"{time.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC";
}
