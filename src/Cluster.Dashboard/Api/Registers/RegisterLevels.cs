using Cluster.Registers;
using Cluster.Shared;

namespace Cluster.Dashboard.Api;

/// <summary>Levels of consistency as texts.</summary>
internal static class RegisterLevels
{
    public const string Session = "session";

    /// <summary>The level, and with a session the session, which is new when none was given.</summary>
    /// <exception cref="ArgumentException">The text is no level, or says another than session though there is one.</exception>
    public static (ConsistencyLevel Level, RegisterSession? Session) Parse(string text, RegisterSession? session)
    {
        if (text.Equals(Session, StringComparison.OrdinalIgnoreCase))
        {
            session ??= new RegisterSession();
            return (ConsistencyLevel.Session(session), session);
        }

        if (session is not null)
        {
            throw new ArgumentException(
                $"The header {RegisterEndpoints.SessionHeader} is for the level session; this request asks for {text}. "
                + $"Leave one of the two out.");
        }

        var level = LevelText.Parse(text.Length == 0 ? "strong" : text) ?? throw new ArgumentException(
            $"level is {text}; it must be strong, bounded:SECONDS (such as bounded:0.5), versions:NUMBER, session, eventual, weak or "
            + "replicas:READ,WRITE (such as replicas:2,2).");
        return (level, null);
    }
}
