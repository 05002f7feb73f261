using System.Globalization;
using Cluster.Cli.Json;
using Cluster.Sagas;

namespace Cluster.Cli.Sagas;

/// <summary><c>cluster saga history ID</c>.</summary>
internal sealed class SagaHistoryCommand : CliCommand
{
    private readonly SagaIdArgument _id = new();

    public SagaHistoryCommand()
        : base("history", "Shows the history of a saga's steps and compensations: attempts, times, state changes and errors.") => Add(_id);

    public override IReadOnlyList<string> Examples =>
        ["cluster saga history trip-42", "cluster saga history trip-42 --json | jq '.[] | {step, input, output}'"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        await using var connection = await context.ConnectAsync(cancellationToken);
        var runs = await connection.Client.Sagas.Get(context.Arguments.GetRequiredValue(_id)).GetHistoryAsync(cancellationToken);
        if (context.Json)
        {
            context.WriteDocument(runs, CliJson.Documents.IReadOnlyListSagaStepRun);
            return ExitCode.Ok;
        }

        var table = PlainTable.Create("STARTED (UTC)", "STEP", "STATE", "ATTEMPTS", "TOOK", "OUTPUT OR ERROR");
        var now = context.Terminal.Time.GetUtcNow();
        foreach (var run in runs)
        {
            table.AddTexts(
                run.StartedAt.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.fff", CultureInfo.InvariantCulture),
                run.Operation == SagaOperation.Compensate ? $"{run.Step} (undo)" : run.Step,
                run.State.ToString(),
                run.Attempts == 0 ? "-" : run.Attempts.ToString(CultureInfo.InvariantCulture),
                Duration.Format((run.EndedAt ?? now) - run.StartedAt),
                SagaText.Cell(run.Error ?? run.Output ?? "-", 100));
        }

        context.Terminal.OutputConsole().Write(table);
        return ExitCode.Ok;
    }
}
