using System.CommandLine;
using Cluster.Cli.Json;
using Cluster.Registers;
using Cluster.Shared;

namespace Cluster.Cli.Registers;

/// <summary><c>cluster register cas NAME VERSION VALUE</c>: writes a register if it has the expected version.</summary>
internal sealed class RegisterCasCommand : CliCommand
{
    private readonly NameArgument _name = NameArgument.OfRegister();
    private readonly DurabilityOption _durability = new();
    private readonly Argument<string> _value = new("VALUE") { Description = "The string to write." };

    private readonly Argument<RegisterVersion> _version = new("VERSION")
    {
        Description = $"The expected version, as printed by get; {RegisterText.Absent} for an absent register.",
        CustomParser = RegisterText.ParseVersion,
    };

    public RegisterCasCommand()
        : base("cas", "Compare-and-set: writes a string if the register has the expected version. Exits with code 1 otherwise.")
    {
        Add(_name);
        Add(_durability);
        Add(_version);
        Add(_value);
    }

    public override IReadOnlyList<string> Examples =>
        ["cluster register cas orders/limit none 100", "cluster register cas orders/limit 0.0.12 120"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var name = context.Arguments.GetRequiredValue(_name);
        await using var connection = await context.ConnectAsync(cancellationToken);
        var result = await connection.Client.Registers.Get<string>(name, context.Arguments.GetValue(_durability))
            .CompareAndSetAsync(
                context.Arguments.GetValue(_version), context.Arguments.GetRequiredValue(_value), cancellationToken: cancellationToken);
        if (!result.Succeeded)
            throw new CommandFailedException(ExitCode.Failed, $"Nothing was written: {RegisterText.Found(name, result.Current)}.");

        if (context.Json)
            context.WriteDocument(RegisterRead.From(name, result.Current), CliJson.Documents.RegisterRead);
        else
            context.WriteLine($"Wrote {NameArgument.Display(name)}: version {result.Current.Version}.");

        return ExitCode.Ok;
    }
}
