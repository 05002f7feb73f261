using System.CommandLine;
using Cluster.Sagas;

namespace Cluster.Cli.Sagas;

/// <summary>The options that select sagas.</summary>
internal sealed class SagaFilterOptions
{
    private readonly Option<bool> _attention = new("--attention") { Description = "Only sagas that need an operator's attention." };

    private readonly Option<string?> _search = new("--search")
    {
        Description = "Only sagas whose ID contains this text.",
        HelpName = "TEXT",
    };

    private readonly Option<string?> _kind = new("--kind")
    {
        Description = "Only sagas of this kind; see 'cluster saga kinds'.",
        HelpName = "KIND",
    };

    private readonly Option<string?> _state = new("--state")
    {
        Description = "Only sagas in this state.",
        HelpName = string.Join('|', States),
    };

    private readonly TimeOption _since = new("--since", "Only sagas started at or after this time: an age (15m, 2h, 7d) or a timestamp.");

    private readonly TimeOption _until = new("--until", "Only sagas started before this time.");

    private static string[] States => [.. Enum.GetNames<SagaState>().Select(name => name.ToLowerInvariant())];

    public void AddTo(Command command)
    {
        _state.AcceptOnlyFromAmong(States);
        foreach (var option in (Option[])[_attention, _search, _kind, _state, _since, _until])
            command.Add(option);
    }

    public SagaFilter Of(CommandContext context) => new()
    {
        Text = context.Arguments.GetValue(_search),
        Kind = context.Arguments.GetValue(_kind),
        State = context.Arguments.GetValue(_state) is { } state ? Enum.Parse<SagaState>(state, ignoreCase: true) : null,
        NeedsAttention = context.Arguments.GetValue(_attention),
        From = _since.Of(context),
        To = _until.Of(context),
    };
}
