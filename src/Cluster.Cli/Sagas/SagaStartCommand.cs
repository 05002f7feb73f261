using System.CommandLine;
using Cluster.Sagas;

namespace Cluster.Cli.Sagas;

/// <summary><c>cluster saga start KIND ID</c>.</summary>
internal sealed class SagaStartCommand : CliCommand
{
    private readonly Argument<string> _kind = new("KIND") { Description = "The kind of saga; see 'cluster saga kinds'." };
    private readonly SagaIdArgument _id = new();
    private readonly Option<string> _state = new("--state")
    {
        Description = "The initial state as JSON, or @FILE.",
        HelpName = "JSON",
        DefaultValueFactory = _ => "{}",
    };
    private readonly Option<bool> _wait = new("--wait") { Description = "Wait until the saga ends. Exit with code 1 unless it completed." };

    public SagaStartCommand() : base("start", "Starts a saga. Does nothing if a saga with this ID already exists.")
    {
        Add(_kind);
        Add(_id);
        Add(_state);
        Add(_wait);
    }

    public override IReadOnlyList<string> Examples =>
        [
            "cluster saga start TripSaga trip-42 --state '{\"traveller\":\"Ada\",\"destination\":\"Lisbon\"}' --wait",
            "cluster saga start TripSaga trip-43 --state '@trip.json'",
        ];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var state = await TextOrFile.ReadAsync(
            _state.Name, context.Arguments.GetRequiredValue(_state), context.Terminal, cancellationToken);
        await using var connection = await context.ConnectAsync(cancellationToken);
        var saga = await connection.Client.Sagas.StartFromJsonAsync(
            context.Arguments.GetRequiredValue(_kind), context.Arguments.GetRequiredValue(_id), state, cancellationToken);
        context.WriteNote(saga.IsNew ? null : $"Saga {saga.Id} already exists; nothing was started.");
        var waits = context.Arguments.GetValue(_wait);
        var status = waits
            ? await saga.WatchAsync(cancellationToken).LastAsync(cancellationToken)
            : await saga.GetStatusAsync(cancellationToken);
        SagaShowCommand.Write(context, status);
        return waits && status.State != SagaState.Completed ? ExitCode.Failed : ExitCode.Ok;
    }
}
