using Cluster.Cli.Json;
using Cluster.Registers;
using Cluster.Shared;

namespace Cluster.Cli.Registers;

/// <summary><c>cluster register get NAME</c>: prints a register's value.</summary>
internal sealed class RegisterGetCommand : CliCommand
{
    private readonly NameArgument _name = NameArgument.OfRegister();
    private readonly DurabilityOption _durability = new();
    private readonly LevelOption _level = new();

    public RegisterGetCommand() : base("get", "Prints the value of a register. Exits with code 1 if it is absent.")
    {
        Add(_name);
        Add(_level);
        Add(_durability);
    }

    public override IReadOnlyList<string> Examples =>
        [
            "cluster register get orders/limit",
            "cluster register get orders/limit --level eventual --json | jq -r .version",
            "cluster register get cart --level session:TOKEN",
        ];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var name = context.Arguments.GetRequiredValue(_name);
        var level = context.Arguments.GetRequiredValue(_level);
        var durability = context.Arguments.GetValue(_durability);
        var read = level.Level.Kind == ConsistencyKind.Strong && durability == RegisterDurability.Durable
            ? await DashboardRead.TryAsync(context.Location, name, cancellationToken)
            : null;
        if (read is null)
        {
            await using var connection = await context.ConnectAsync(cancellationToken);
            read = await connection.Client.Registers.Get<AnyValue>(name, durability).ReadAsync(level.Level, cancellationToken);
        }

        if (context.Json)
        {
            context.WriteDocument(RegisterRead.From(name, read, level.Session), CliJson.Documents.RegisterRead);
            return read.Exists ? ExitCode.Ok : ExitCode.Failed;
        }

        if (!read.Exists)
            throw new CommandFailedException(ExitCode.Failed, $"Register {NameArgument.Display(name)} is absent.");

        context.WriteLine(RegisterText.Value(read.Value));
        var lease = read.Lease is null ? "" : $", under lease {read.Lease}";
        context.WriteNote($"version {read.Version}, from {read.Replica}{lease}{RegisterText.Expiry(read.ExpiresAt)}");
        if (level.Session is { } session)
            context.WriteNote($"session {session}");

        return ExitCode.Ok;
    }
}
