using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Cluster.Streams.Pipelines;

/// <summary>The policy for events that cannot be read, processed or written: set them aside, or wait.</summary>
/// <param name="hasSink">Whether the stream has a sink for dead letters.</param>
/// <param name="skipped">The ids of the events that an operator has skipped.</param>
internal sealed class BadEvents(bool hasSink, IReadOnlyCollection<string>? skipped)
{
    private const int ShortText = 300;

    /// <summary>Whether an event may be set aside, which requires undoing its partial effects.</summary>
    public bool MayUndo { get; } = hasSink || skipped?.Count > 0;

    public static string IdOf(DeadLetter letter) =>
        Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes($"{letter.Place}\0{letter.Event}")), 0, 12);

    public static string TextOf<T>(T item, JsonSerializerOptions options)
    {
        try
        {
            return item as string ?? JsonSerializer.Serialize(item, options);
        }
        catch (Exception e)
        {
            // A property of the user's type may throw anything. The dead letter reports the error.
            return $"({typeof(T).Name}, which cannot be written as JSON: {e.Message})";
        }
    }

    /// <summary>Truncates a dead letter and escapes its control characters, so that any sink accepts it.</summary>
    public static DeadLetter Shorten(DeadLetter letter) => new(Shorten(letter.Event), Shorten(letter.Place), Shorten(letter.Error));

    public static string Describe(DeadLetter letter) =>
        $"{Shorten(letter.Place)}: {Shorten(letter.Error).TrimEnd('.')}. The event: {Shorten(letter.Event)}";

    public bool Allows(DeadLetter letter) => hasSink || IsSkipped(letter);

    public bool IsSkipped(DeadLetter letter) => skipped is { Count: > 0 } && skipped.Contains(IdOf(letter));

    public static string Shorten(string text)
    {
        var letters = text.EnumerateRunes().Take(ShortText + 1)
            .Select(letter => Rune.IsControl(letter) ? $"\\u{letter.Value:x4}" : $"{letter}").ToList();
        return letters.Count > ShortText
            ? $"{string.Concat(letters[..ShortText])}... ({text.Length:N0} characters)"
            : string.Concat(letters);
    }
}

/// <summary>Thrown when a bad event blocks the stream.</summary>
internal sealed class HeldException(DeadLetter letter, bool needsSkip = false, string details = "")
    : Exception(BadEvents.Describe(letter) + (needsSkip ? SkipRemedy : Remedies) + details)
{
    private const string SkipRemedy = " (Skip the event with 'cluster streams skip'.)";
    private const string Remedies = " (Correct the cause, skip the event with 'cluster streams skip', or give the stream WithDeadLetters.)";

    public HeldEvent Held { get; } = new(BadEvents.IdOf(letter), letter with { Event = BadEvents.Shorten(letter).Event });

    /// <summary>Rewords the remedies in a problem for a stream that was created in SQL.</summary>
    public static string? InSql(string? problem, string stream) => problem
        ?.Replace(SkipRemedy, $" (Skip the event with ALTER STREAM {stream} SKIP.)", StringComparison.Ordinal)
        .Replace(
            Remedies,
            $" (Correct the cause, skip the event with ALTER STREAM {stream} SKIP, or create the stream with DEAD LETTERS INTO.)",
            StringComparison.Ordinal);
}

/// <summary>An event that blocks a stream.</summary>
/// <param name="Id">The ID by which the stream recognizes the event after it is skipped.</param>
/// <param name="Letter">The event, shortened.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.HeldEvent")]
internal sealed record HeldEvent([property: Id(0)] string Id, [property: Id(1)] DeadLetter Letter);
