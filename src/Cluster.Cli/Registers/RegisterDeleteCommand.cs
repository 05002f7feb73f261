using System.CommandLine;
using Cluster.Cli.Json;
using Cluster.Registers;
using Cluster.Shared;

namespace Cluster.Cli.Registers;

/// <summary><c>cluster register delete NAME</c>: makes a register absent.</summary>
internal sealed class RegisterDeleteCommand : CliCommand
{
    private readonly NameArgument _name = NameArgument.OfRegister();
    private readonly DurabilityOption _durability = new();
    private readonly LevelOption _level = new();

    private readonly Option<RegisterVersion?> _version = new("--if-version", "--if-match")
    {
        Description = "Compare-and-delete: delete only if the register has this version, as printed by get. Exit with code 1 otherwise.",
        HelpName = "VERSION",
        CustomParser = result => RegisterText.ParseVersion(result),
    };

    public RegisterDeleteCommand() : base("delete", "Deletes a register.")
    {
        Add(_name);
        Add(_version);
        Add(_level);
        Add(_durability);
    }

    public override IReadOnlyList<string> Examples =>
        ["cluster register delete orders/limit", "cluster register delete orders/limit --if-version 0.0.12"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var name = context.Arguments.GetRequiredValue(_name);
        var level = context.Arguments.GetRequiredValue(_level);
        var version = context.Arguments.GetValue(_version);
        if (version is not null && level.Level.Kind != ConsistencyKind.Strong)
            throw new CommandFailedException(ExitCode.Usage, "--if-version always uses strong consistency. Omit --level.");

        await using var connection = await context.ConnectAsync(cancellationToken);
        var register = connection.Client.Registers.Get<AnyValue>(name, context.Arguments.GetValue(_durability));
        var deleted = version is { } expected
            ? Deleted(name, await register.CompareAndDeleteAsync(expected, cancellationToken))
            : await register.DeleteAsync(level.Level, cancellationToken);
        if (context.Json)
        {
            context.WriteDocument(RegisterWritten.From(name, deleted, level.Session), CliJson.Documents.RegisterWritten);
        }
        else
        {
            context.WriteLine($"Deleted {NameArgument.Display(name)}: absent at version {deleted.Version}.");
            if (level.Session is { } session)
                context.WriteNote($"session {session}");
        }

        return ExitCode.Ok;
    }

    private static RegisterWrite Deleted(string name, CompareAndSetResult<AnyValue> result) => result.Succeeded
        ? new RegisterWrite(result.Current.Version, result.Current.Replica)
        : throw new CommandFailedException(ExitCode.Failed, $"Nothing was deleted: {RegisterText.Found(name, result.Current)}.");
}
