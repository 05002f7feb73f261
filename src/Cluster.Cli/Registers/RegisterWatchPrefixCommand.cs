using System.CommandLine;
using Cluster.Cli.Json;
using Cluster.Registers;
using Cluster.Shared;

namespace Cluster.Cli.Registers;

/// <summary><c>cluster register watch-prefix PREFIX</c>: prints the registers under a prefix, and then each change.</summary>
internal sealed class RegisterWatchPrefixCommand : CliCommand
{
    private readonly Argument<string> _prefix = new("PREFIX") { Description = "The name prefix; '' for all registers." };
    private readonly Option<bool> _once = new("--once") { Description = "Exit after the initial listing." };
    private readonly DurabilityOption _durability = new();

    public RegisterWatchPrefixCommand()
        : base("watch-prefix", "Prints the registers whose names begin with a prefix, and then each change, until Ctrl+C.")
    {
        Add(_prefix);
        Add(_once);
        Add(_durability);
    }

    public override IReadOnlyList<string> Examples =>
        ["cluster register watch-prefix services/billing/", "cluster register watch-prefix services/billing/ --once --json"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var (prefix, durability) = (context.Arguments.GetRequiredValue(_prefix), context.Arguments.GetValue(_durability));
        await using var connection = await context.ConnectAsync(cancellationToken);
        await foreach (var change in connection.Client.Registers.WatchPrefixAsync<AnyValue>(prefix, durability, cancellationToken))
        {
            if (context.Json)
            {
                context.WriteJsonLine(RegisterEvent.From(change), CliJson.Lines.RegisterEvent);
            }
            else
            {
                context.WriteLine(Line(change));
                context.Terminal.Output.Flush();
            }

            if (change.Kind == PrefixEventKind.Listed && context.Arguments.GetValue(_once))
                break;
        }

        return ExitCode.Ok;
    }

    /// <summary>One line for each event, whatever characters a name or a value has.</summary>
    private static string Line(PrefixEvent<AnyValue> change) => change.Kind switch
    {
        PrefixEventKind.Written => $"written  {Plain(change.Name)}  {change.Version}  {Plain(RegisterText.Value(change.Value))}",
        PrefixEventKind.Deleted => $"deleted  {Plain(change.Name)}  {change.Version}",
        PrefixEventKind.Listed => "listed",
        _ => "interrupted: no majority of replicas answers",
    };

    private static string Plain(string text) => KeyText.Display(text, int.MaxValue);
}
