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

    private readonly EnumOption<SagaState> _state = new("--state", "Only sagas in this state.");

    private readonly TimeOption _since = new("--since", "Only sagas started at or after this time: an age (15m, 2h, 7d) or a timestamp.");

    private readonly TimeOption _until = new("--until", "Only sagas started before this time.");

    public void AddTo(Command command)
    {
        foreach (var option in (Option[])[_attention, _search, _kind, _state, _since, _until])
            command.Add(option);
    }

    public SagaFilter Of(CommandContext context) => new()
    {
        Text = context.Arguments.GetValue(_search),
        Kind = context.Arguments.GetValue(_kind),
        State = _state.Of(context),
        NeedsAttention = context.Arguments.GetValue(_attention),
        From = _since.Of(context),
        To = _until.Of(context),
    };
}
