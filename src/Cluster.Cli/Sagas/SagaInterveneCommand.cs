using System.CommandLine;
using Cluster.Cli.Json;
using Cluster.Sagas;

namespace Cluster.Cli.Sagas;

/// <summary><c>cluster saga retry</c>, <c>skip</c>, <c>cancel</c> and <c>terminate</c>.</summary>
internal sealed class SagaInterveneCommand : CliCommand
{
    private readonly SagaIdArgument _id = new();
    private readonly SagaFilterOptions? _filter;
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
        Add(new IfMatchOption());
        if (steps.MinimumNumberOfValues > 0)
            return;

        _id.Arity = ArgumentArity.ZeroOrOne;
        _id.Description = "The saga ID. Omit it to select all unfinished sagas that match the options.";
        (_filter = new()).AddTo(this);
    }

    public override IReadOnlyList<string> Examples => Name switch
    {
        "retry" => ["cluster saga retry trip-42 --reason 'the hotel answers again'", "cluster saga retry --attention --reason fixed"],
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
        var filter = _filter?.Of(context) is { } given && given != new SagaFilter() ? given : null;
        if (filter is null == context.Arguments.GetValue(_id) is null)
            throw new CommandFailedException(ExitCode.Usage, "Give either a saga ID or a filter, such as --kind or --attention.");
        if (filter is not null)
            return await RunAsync(context, filter, cancellationToken);

        var step = _step.Arity.MaximumNumberOfValues > 0 ? context.Arguments.GetValue(_step) : null;
        await using var connection = await context.ConnectAsync(cancellationToken);
        var saga = connection.Client.Sagas.Get(context.Arguments.GetRequiredValue(_id)).IfMatch(context.IfMatch);
        await _do(saga, context.Arguments.GetRequiredValue(_reason), step, cancellationToken);
        SagaShowCommand.Write(context, await saga.GetStatusAsync(cancellationToken));
        return ExitCode.Ok;
    }

    private async Task<int> RunAsync(CommandContext context, SagaFilter filter, CancellationToken cancellationToken)
    {
        await using var connection = await context.ConnectAsync(cancellationToken);
        var (sagas, reason) = (connection.Client.Sagas.IfMatch(context.IfMatch), context.Arguments.GetRequiredValue(_reason));
        var result = await (Name switch
        {
            "retry" => sagas.RetryAsync(filter, reason, null, cancellationToken),
            "cancel" => sagas.CancelAsync(filter, reason, null, cancellationToken),
            _ => sagas.TerminateAsync(filter, reason, null, cancellationToken),
        });
        if (context.Json)
        {
            context.WriteDocument(result, CliJson.Documents.SagaBulkResult);
        }
        else
        {
            foreach (var id in result.Changed)
                context.WriteLine(id);
            foreach (var (id, problem) in result.Refused.Concat(result.Unknown))
                context.WriteNote($"{id}: {problem}");
            context.WriteNote($"{result.Changed.Count:N0} changed, {result.Refused.Count:N0} refused, {result.Unknown.Count:N0} unknown.");
        }

        return result.Unknown.Count > 0 ? ExitCode.Unknown : result.Refused.Count > 0 ? ExitCode.Failed : ExitCode.Ok;
    }
}
