using System.CommandLine;

namespace Cluster.Cli.Sagas;

/// <summary><c>cluster saga signal ID NAME</c>.</summary>
internal sealed class SagaSignalCommand : CliCommand
{
    private readonly SagaIdArgument _id = new();
    private readonly Argument<string> _name = new("NAME")
    {
        Description = "The signal name, which is the name of the step that waits for it.",
    };
    private readonly Option<string?> _payload = new("--payload") { Description = "The payload as JSON, or @FILE.", HelpName = "JSON" };

    public SagaSignalCommand() : base("signal", "Sends a signal to a saga. Repeating it with the same payload has no effect.")
    {
        Add(_id);
        Add(_name);
        Add(_payload);
        Add(new IfMatchOption());
    }

    public override IReadOnlyList<string> Examples =>
        ["cluster saga signal trip-42 approval --payload '{\"approved\":true,\"name\":\"Grace\"}'"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var given = context.Arguments.GetValue(_payload) ?? "null";
        var payload = await TextOrFile.ReadAsync(_payload.Name, given, context.Terminal, cancellationToken);
        await using var connection = await context.ConnectAsync(cancellationToken);
        var saga = connection.Client.Sagas.Get(context.Arguments.GetRequiredValue(_id)).IfMatch(context.IfMatch);
        await saga.SignalFromJsonAsync(context.Arguments.GetRequiredValue(_name), payload, cancellationToken: cancellationToken);
        SagaShowCommand.Write(context, await saga.GetStatusAsync(cancellationToken));
        return ExitCode.Ok;
    }
}
