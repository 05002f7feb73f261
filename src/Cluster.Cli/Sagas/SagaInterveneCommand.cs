using System.CommandLine;
using Cluster.Sagas;

namespace Cluster.Cli.Sagas;

/// <summary><c>cluster saga retry</c>, <c>skip</c>, <c>cancel</c> and <c>terminate</c>.</summary>
internal sealed class SagaInterveneCommand : CliCommand
{
    private readonly SagaIdArgument _id = new();
    private readonly Argument<string?> _step;
    private readonly Option<string> _reason = new("--reason")
    {
        Description = "The reason to record with the saga.",
        HelpName = "TEXT",
        Required = true,
    };
    private readonly Func<SagaHandle, string, string?, CancellationToken, Task> _do;

    private SagaInterveneCommand(
        string name, string description, ArgumentArity steps, Func<SagaHandle, string, string?, CancellationToken, Task> action)
        : base(name, description)
    {
        _do = action;
        _step = new Argument<string?>("STEP") { Description = "The name of the step.", Arity = steps };
        Add(_id);
        if (steps.MaximumNumberOfValues > 0)
            Add(_step);
        Add(_reason);
    }

    public override IReadOnlyList<string> Examples => Name switch
    {
        "retry" => ["cluster saga retry trip-42 --reason 'the hotel answers again'"],
        "skip" => ["cluster saga skip trip-42 hotel --reason 'canceled by phone, case 881'"],
        "terminate" => ["cluster saga terminate trip-42 --reason 'its code is gone; refunded by hand, case 882'"],
        _ => ["cluster saga cancel trip-42 --reason 'the customer called'"],
    };

    public static SagaInterveneCommand Retry() => new(
        "retry",
        "Immediately retries steps that are waiting for their next attempt.",
        ArgumentArity.ZeroOrOne,
        (saga, reason, step, token) => saga.RetryAsync(reason, step, cancellationToken: token));

    public static SagaInterveneCommand Skip() => new(
        "skip",
        "Marks a step, or its compensation, as done.",
        ArgumentArity.ExactlyOne,
        (saga, reason, step, token) => saga.SkipAsync(step!, reason, cancellationToken: token));

    public static SagaInterveneCommand Cancel() => new(
        "cancel",
        "Cancels a saga and compensates every step that may have taken effect.",
        ArgumentArity.Zero,
        (saga, reason, _, token) => saga.CancelAsync(reason, cancellationToken: token));

    public static SagaInterveneCommand Terminate() => new(
        "terminate",
        "Ends a saga without compensation, even if no silo has its code, and reports which steps remain in effect.",
        ArgumentArity.Zero,
        (saga, reason, _, token) => saga.TerminateAsync(reason, cancellationToken: token));

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var step = _step.Arity.MaximumNumberOfValues > 0 ? context.Arguments.GetValue(_step) : null;
        await using var connection = await context.ConnectAsync(cancellationToken);
        var saga = connection.Client.Sagas.Get(context.Arguments.GetRequiredValue(_id));
        await _do(saga, context.Arguments.GetRequiredValue(_reason), step, cancellationToken);
        SagaShowCommand.Write(context, await saga.GetStatusAsync(cancellationToken));
        return ExitCode.Ok;
    }
}
