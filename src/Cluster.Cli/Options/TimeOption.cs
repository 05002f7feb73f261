using System.CommandLine;

namespace Cluster.Cli;

/// <summary><c>--since</c> and <c>--until</c>: a list's time range.</summary>
internal sealed class TimeOption : Option<string?>
{
    public TimeOption(string name, string description) : base(name)
    {
        Description = description;
        HelpName = "TIME";
        Validators.Add(result =>
        {
            if (result.Tokens is [var text, ..] && PastTime.Parse(text.Value, DateTimeOffset.UnixEpoch) is null)
                result.AddError($"{name} {text.Value} is not valid. Use {PastTime.Forms}.");
        });
    }

    public DateTimeOffset? Of(CommandContext context) =>
        context.Arguments.GetValue(this) is { } text ? PastTime.Parse(text, context.Terminal.Time.GetUtcNow()) : null;
}
