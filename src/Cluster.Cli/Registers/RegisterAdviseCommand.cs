using System.CommandLine;
using System.Globalization;
using Cluster.Cli.Json;
using Cluster.Registers;
using Spectre.Console;

namespace Cluster.Cli.Registers;

/// <summary><c>cluster register advise</c>: the cheapest level that met a target in the silos' measurements.</summary>
internal sealed class RegisterAdviseCommand : CliCommand
{
    private const int MaxMilliseconds = 1_000_000_000;

    private readonly NullableIntegerOption _staleness = new(
        "--staleness", "MILLISECONDS", min: 0, max: MaxMilliseconds,
        "How many milliseconds a read may lag behind an acknowledged write; 0 allows no stale reads.")
    {
        Required = true,
    };

    private readonly NullableIntegerOption _read = new(
        "--read-latency", "MILLISECONDS", min: 1, max: MaxMilliseconds, "How many milliseconds a read may take. Default: no limit.");

    private readonly NullableIntegerOption _write = new(
        "--write-latency", "MILLISECONDS", min: 1, max: MaxMilliseconds, "How many milliseconds a write may take. Default: no limit.");

    private readonly Option<bool> _mayLose = new("--may-lose-writes")
    {
        Description = "Allow an acknowledged write to be lost if the silo that accepted it crashes.",
    };

    public RegisterAdviseCommand()
        : base(
            "advise",
            "Recommends the cheapest consistency level that met your staleness and latency targets in the silos' measurements. "
            + "Exits with code 1 if none did.")
    {
        Add(_staleness);
        Add(_read);
        Add(_write);
        Add(_mayLose);
    }

    public override IReadOnlyList<string> Examples =>
        [
            "cluster register advise --staleness 200 --read-latency 2",
            "cluster register advise --staleness 0 --json | jq -r '.levels[] | select(.isMet).read'",
        ];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var arguments = context.Arguments;
        var target = new ObservedTarget
        {
            MaxStaleness = TimeSpan.FromMilliseconds(arguments.GetValue(_staleness)!.Value),
            ReadLatency = Milliseconds(arguments.GetValue(_read)),
            WriteLatency = Milliseconds(arguments.GetValue(_write)),
            MustNotLoseWrites = !arguments.GetValue(_mayLose),
        };
        await using var connection = await context.ConnectAsync(cancellationToken);
        var advice = await connection.Client.Registers.AdviseAsync(target, cancellationToken);
        if (context.Json)
        {
            context.WriteDocument(RegisterAdviceDocument.From(advice), CliJson.Documents.RegisterAdviceDocument);
            return advice.IsMet ? ExitCode.Ok : ExitCode.Failed;
        }

        context.WriteLine(advice is { Read: { } read, Write: { } write }
            ? $"Read {RegisterText.Level(read.Kind)}, write {RegisterText.Level(write.Kind)}."
            : "No level met the target.");
        var table = PlainTable.Create("READ", "WRITE", "FRESH", "READS TOOK UP TO", "WRITES TOOK UP TO", "WHY");
        foreach (var level in advice.Levels)
        {
            table.AddRow(
                new Text(RegisterText.Level(level.Read)),
                new Text(RegisterText.Level(level.Write)),
                new Text(level.Fresh?.ToString("P2", CultureInfo.InvariantCulture) ?? "-"),
                new Text(RegisterText.Latency(level.ReadLatency)),
                new Text(RegisterText.Latency(level.WriteLatency)),
                new Text(level.Reason));
        }

        context.Terminal.OutputConsole().Write(table);
        return advice.IsMet ? ExitCode.Ok : ExitCode.Failed;
    }

    private static TimeSpan? Milliseconds(int? number) => number is { } milliseconds ? TimeSpan.FromMilliseconds(milliseconds) : null;
}
