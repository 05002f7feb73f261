using Cluster.Formats;

namespace Cluster.Silo.Data.Messages;

/// <summary>A <see cref="TextFormat"/> in a message. Its own assembly does not know Orleans.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Data.TextFormat")]
internal readonly record struct SentTextFormat(int Container, int CodePage, int MarkBytes, bool CanSplit, bool IsLossy, string? Sheet);

[RegisterConverter]
internal sealed class TextFormatConverter : IConverter<TextFormat, SentTextFormat>
{
    public TextFormat ConvertFromSurrogate(in SentTextFormat surrogate) => new(
        (TextContainer)surrogate.Container, surrogate.CodePage, surrogate.MarkBytes, surrogate.CanSplit, surrogate.IsLossy,
        surrogate.Sheet);

    public SentTextFormat ConvertToSurrogate(in TextFormat value) =>
        new((int)value.Container, value.CodePage, value.MarkBytes, value.CanSplit, value.IsLossy, value.Sheet);
}
