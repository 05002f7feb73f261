using System.CommandLine;
using System.Globalization;
using Cluster.Cli.Json;
using Cluster.Registers;
using Cluster.Shared;
using Spectre.Console;

namespace Cluster.Cli.Registers;

/// <summary><c>cluster register show NAME</c>: the location and state of a register's replicas.</summary>
internal sealed class RegisterShowCommand : CliCommand
{
    private readonly NameArgument _name = NameArgument.OfRegister();

    private readonly Option<RegisterType> _type = new("--type")
    {
        Description = "The register's type: value, counter, growOnlyCounter, set, map, multiValue or replicated (a value in memory). "
            + "Default: value.",
        HelpName = "TYPE",
        DefaultValueFactory = _ => RegisterType.Value,
    };

    public RegisterShowCommand()
        : base("show", "Shows the location and state of a register's replicas. Exits with code 1 if no replica knows the register.")
    {
        Add(_name);
        Add(_type);
    }

    public override IReadOnlyList<string> Examples =>
        ["cluster register show orders/limit", "cluster register show visits --type counter --json | jq .agrees"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var name = context.Arguments.GetRequiredValue(_name);
        var type = context.Arguments.GetValue(_type);
        await using var connection = await context.ConnectAsync(cancellationToken);
        var status = await connection.Client.Registers.DescribeAsync(name, type, cancellationToken)
            ?? throw new CommandFailedException(
                ExitCode.Failed,
                $"No replica knows a register {NameArgument.Display(name)} of type {RegisterText.Type(type)}. "
                + "Check the name and --type.");
        if (context.Json)
        {
            context.WriteDocument(RegisterInUse.From(status), CliJson.Documents.RegisterInUse);
            return ExitCode.Ok;
        }

        context.WriteLine(
            $"Register {NameArgument.Display(name)} ({RegisterText.Type(type)}){(status.Exists ? "" : ", absent")}: "
            + $"shard {status.Shard}, epoch {status.Epoch}, home {status.Home}{RegisterText.Expiry(status.ExpiresAt)}");
        var table = PlainTable.Create(
            "SILO", "STATE", "VERSION", "STRONG VERSION", "HELD FOR", "BEHIND FOR", "AGREED WITH A MAJORITY", "BYTES");
        foreach (var replica in status.Replicas)
        {
            table.AddRow(
                new Text(replica.Silo),
                new Text(RegisterText.State(replica)),
                new Text(RegisterText.Version(replica.Version)),
                new Text(RegisterText.Version(replica.StrongVersion)),
                new Text(replica.Since is { } since ? Duration.Format(since) : "-"),
                new Text(replica is { IsBehind: true, BehindFor: { } by } ? Duration.Format(by) : "-"),
                new Text(replica.Staleness is { } staleness ? $"{Duration.Format(staleness)} ago" : "-"),
                new Text(replica.Bytes.ToString(CultureInfo.InvariantCulture)));
        }

        context.Terminal.OutputConsole().Write(table);
        return ExitCode.Ok;
    }
}
