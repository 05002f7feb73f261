using Cluster.Cli.Json;
using Cluster.Sagas;

namespace Cluster.Cli.Sagas;

/// <summary><c>cluster saga watch ID</c>.</summary>
internal sealed class SagaWatchCommand : CliCommand
{
    private readonly SagaIdArgument _id = new();

    public SagaWatchCommand()
        : base("watch", "Prints each change to a saga until it ends. Exits with code 1 unless it completed.") => Add(_id);

    public override IReadOnlyList<string> Examples => ["cluster saga watch trip-42", "cluster saga watch trip-42 --json | jq .state"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        await using var connection = await context.ConnectAsync(cancellationToken);
        var state = SagaState.Running;
        Dictionary<string, SagaStepState> reported = [];
        await foreach (var saga in connection.Client.Sagas.Get(context.Arguments.GetRequiredValue(_id)).WatchAsync(cancellationToken))
        {
            state = saga.State;
            if (context.Json)
            {
                context.WriteJsonLine(saga, CliJson.Lines.SagaStatus);
                continue;
            }

            foreach (var step in saga.Steps.Where(step => reported.GetValueOrDefault(step.Name) != step.State))
            {
                reported[step.Name] = step.State;
                var detail = step.Error ?? SagaText.Wait(step);
                context.WriteLine($"{step.Name}: {step.State.ToString().ToLowerInvariant()}{(detail is null ? "" : $" ({detail})")}");
            }

            if (saga.IsFinal)
            {
                context.WriteLine(
                    $"{saga.Id} is {saga.State.ToString().ToLowerInvariant()}{(saga.Failure is { } failure ? $": {failure}" : "")}.");
            }
            context.Terminal.Output.Flush();
        }

        return state == SagaState.Completed ? ExitCode.Ok : ExitCode.Failed;
    }
}
