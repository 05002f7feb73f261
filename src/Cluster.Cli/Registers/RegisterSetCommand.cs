using System.CommandLine;
using Cluster.Cli.Json;
using Cluster.Shared;

namespace Cluster.Cli.Registers;

/// <summary><c>cluster register set NAME VALUE</c>: writes a register.</summary>
internal sealed class RegisterSetCommand : CliCommand
{
    private readonly NameArgument _name = NameArgument.OfRegister();
    private readonly DurabilityOption _durability = new();
    private readonly Argument<string> _value = new("VALUE") { Description = "The string to write." };
    private readonly LevelOption _level = new();

    private readonly NullableIntegerOption _ttl = new(
        "--ttl", "SECONDS", min: 1, max: 1_000_000_000, "The number of seconds until the value expires. Default: never.");

    public RegisterSetCommand() : base("set", "Writes a string to a register, replacing its value.")
    {
        Add(_name);
        Add(_value);
        Add(_level);
        Add(_durability);
        Add(_ttl);
    }

    public override IReadOnlyList<string> Examples =>
        ["cluster register set orders/limit 100", "cluster register set news 'back at noon' --ttl 3600"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var name = context.Arguments.GetRequiredValue(_name);
        var ttl = context.Arguments.GetValue(_ttl) is { } seconds ? TimeSpan.FromSeconds(seconds) : (TimeSpan?)null;
        var level = context.Arguments.GetRequiredValue(_level);
        await using var connection = await context.ConnectAsync(cancellationToken);
        var written = await connection.Client.Registers.Get<string>(name, context.Arguments.GetValue(_durability))
            .WriteAsync(context.Arguments.GetRequiredValue(_value), level.Level, ttl, cancellationToken);
        if (context.Json)
        {
            context.WriteDocument(RegisterWritten.From(name, written, level.Session), CliJson.Documents.RegisterWritten);
        }
        else
        {
            context.WriteLine($"Wrote {NameArgument.Display(name)}: version {written.Version}.");
            if (level.Session is { } session)
                context.WriteNote($"session {session}");
        }

        return ExitCode.Ok;
    }
}
