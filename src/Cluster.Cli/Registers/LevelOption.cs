using System.CommandLine;
using Cluster.Registers;
using Cluster.Shared;

namespace Cluster.Cli.Registers;

/// <summary><c>--level strong|bounded:SECONDS|versions:NUMBER|session[:TOKEN]|eventual|weak|replicas:READ/WRITE</c>.</summary>
internal sealed class LevelOption : Option<LevelChoice>
{
    private const string Session = "session";

    public LevelOption() : base("--level")
    {
        Description = "The consistency level: strong, bounded:SECONDS, versions:NUMBER, session[:TOKEN], eventual, "
            + "weak or replicas:READ/WRITE. Default: strong.";
        HelpName = "LEVEL";
        DefaultValueFactory = _ => new LevelChoice(ConsistencyLevel.Strong);
        CustomParser = result =>
        {
            var text = result.Tokens[0].Value;
            if (TryParse(text) is { } level)
                return level;

            result.AddError(
                $"--level {text} is not one of strong, bounded:SECONDS (such as bounded:0.5), versions:NUMBER (such as versions:3), "
                + "session, session:TOKEN (printed by an earlier command), eventual, weak or replicas:READ/WRITE (such as replicas:2/2).");
            return new LevelChoice(ConsistencyLevel.Strong);
        };
    }

    private static LevelChoice? TryParse(string text) => text switch
    {
        Session => Of(new RegisterSession()),
        _ when text.StartsWith(Session + ":", StringComparison.Ordinal) => TryParseSession(text[(Session.Length + 1)..]),
        _ => LevelText.Parse(text) is { } level ? new(level) : null,
    };

    private static LevelChoice Of(RegisterSession session) => new(ConsistencyLevel.Session(session), session);

    private static LevelChoice? TryParseSession(string token)
    {
        try
        {
            return Of(RegisterSession.Parse(token));
        }
        catch (FormatException)
        {
            return null;
        }
    }
}
