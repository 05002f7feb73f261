namespace Cluster.Silo.Data.Words;

/// <summary>Takes the words that a scanner finds. A struct, so that the scanner and the sink compile to one loop.</summary>
internal interface IWordSink
{
    /// <summary>Receives a word as a range of the scanned text.</summary>
    void Word(ReadOnlySpan<byte> text, int start, int length);
}
