using Cluster.Cli.Json;
using Cluster.Sagas;
using Spectre.Console;

namespace Cluster.Cli.Sagas;

/// <summary><c>cluster saga show ID</c>.</summary>
internal sealed class SagaShowCommand : CliCommand
{
    private readonly SagaIdArgument _id = new();

    public SagaShowCommand() : base("show", "Shows a saga with its steps, its state and operator interventions.") => Add(_id);

    public override IReadOnlyList<string> Examples => ["cluster saga show trip-42", "cluster saga show trip-42 --json | jq .steps"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        await using var connection = await context.ConnectAsync(cancellationToken);
        var saga = await connection.Client.Sagas.Get(context.Arguments.GetRequiredValue(_id)).GetStatusAsync(cancellationToken);
        Write(context, saga);
        return ExitCode.Ok;
    }

    internal static void Write(CommandContext context, SagaStatus saga)
    {
        if (context.Json)
        {
            context.WriteDocument(saga, CliJson.Documents.SagaStatus);
            return;
        }

        var now = context.Terminal.Time.GetUtcNow();
        var age = $"{(saga.IsFinal ? "after" : "for")} {Duration.Format((saga.EndedAt ?? now) - saga.StartedAt)}";
        var place = saga.Silo is { } silo ? $", on {silo}" : "";
        context.WriteLine($"{saga.Id}: {saga.Kind} {saga.Version}, {saga.State.ToString().ToLowerInvariant()} {age}{place}");
        if (saga.Failure is { } failure)
            context.WriteLine(saga.State == SagaState.Terminated ? failure : $"Rollback cause: {failure}");
        if (saga.Problem is { } problem)
            context.WriteLine($"Problem: {problem}");
        if (saga.Data is { } data)
            context.WriteLine($"State: {data}");

        context.WriteLine();
        var table = PlainTable.Create("STAGE", "STEP", "STATE", "ATTEMPTS", "ERROR");
        foreach (var step in saga.Steps)
        {
            table.AddTexts(
                $"{step.Stage + 1}",
                step.IsPivot ? $"{step.Name} (pivot)" : SagaText.Name(step),
                step.State == SagaStepState.Waiting && saga.State != SagaState.Running ? "not run"
                    : step.IsStuck ? $"{step.State} (stuck)" : step.State.ToString(),
                step.Attempts == 0 ? "" : $"{step.Attempts}",
                SagaText.Cell(step.Error ?? "", 80));
        }

        context.Terminal.OutputConsole().Write(table);
        foreach (var step in saga.Steps)
        {
            if (SagaText.Wait(step) is { } wait)
                context.WriteLine($"{step.Name}: {wait}");
        }

        foreach (var done in saga.Interventions)
        {
            var what = done.Step is null ? done.Action : $"{done.Action} {done.Step}";
            context.WriteLine($"{done.At.UtcDateTime:yyyy-MM-dd HH:mm:ss}  {what} by {done.By}: {done.Reason}");
        }
    }
}
