using System.Globalization;
using System.Text;

namespace Cluster.Locks.RabbitMq;

/// <summary>A message in the queue of a lock.</summary>
/// <param name="Kind">The message type.</param>
/// <param name="Sender">The ID of the attempt that sent the message.</param>
/// <param name="Token">The fencing token, in a token message.</param>
/// <param name="Copy">Numbers the sender's probes, or the republished copies of its token.</param>
internal readonly record struct TurnMessage(TurnMessageKind Kind, Guid Sender, long Token = 0, int Copy = 0)
{
    public byte[] Write() => Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{Kind} {Sender:N} {Token} {Copy}"));

    /// <exception cref="FormatException">The body is not a lock message.</exception>
    public static TurnMessage Read(ReadOnlySpan<byte> body)
    {
        var text = Encoding.ASCII.GetString(body);
        return text.Split(' ') is [var kind, var sender, var token, var copy]
            && Enum.TryParse<TurnMessageKind>(kind, out var parsed)
            && Guid.TryParseExact(sender, "N", out var from)
            && long.TryParse(token, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && int.TryParse(copy, NumberStyles.None, CultureInfo.InvariantCulture, out var which)
            ? new TurnMessage(parsed, from, number, which)
            : throw new FormatException($"A message in the queue of a lock should be KIND SENDER TOKEN COPY; this one is: {text}");
    }
}
