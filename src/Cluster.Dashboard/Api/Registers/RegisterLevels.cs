using Cluster.Registers;
using Cluster.Shared;

namespace Cluster.Dashboard.Api;

/// <summary>Parses consistency levels.</summary>
internal static class RegisterLevels
{
    public const string Session = "session";

    /// <summary>Returns the level. For the session level, also returns the given session or a new one.</summary>
    /// <exception cref="ArgumentException">The level is invalid, or a session was given for another level.</exception>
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
                + $"Omit one of them.");
        }

        var level = LevelText.Parse(text.Length == 0 ? "strong" : text) ?? throw new ArgumentException(
            $"level is {text}; it must be strong, bounded:SECONDS (such as bounded:0.5), versions:NUMBER, session, eventual, weak or "
            + "replicas:READ,WRITE (such as replicas:2,2).");
        return (level, null);
    }
}
