namespace Cluster.Tests.Backup;

/// <summary>A user's grain with an ordinary state.</summary>
public interface INoteGrain : IGrainWithStringKey
{
    /// <summary>Stores a number, beside so many bytes.</summary>
    Task WriteAsync(int number, int bytes = 0);

    Task<(int Number, int Bytes)> ReadAsync();
}

[GenerateSerializer]
internal sealed class NoteState
{
    [Id(0)]
    public int Number { get; set; }

    [Id(1)]
    public byte[] Filler { get; set; } = [];
}

// The state has the name of the platform's rows for locks, and is a user's all the same.
internal sealed class NoteGrain([PersistentState("locks", "Default")] IPersistentState<NoteState> note) : Grain, INoteGrain
{
    public Task WriteAsync(int number, int bytes)
    {
        note.State = new NoteState { Number = number, Filler = new byte[bytes] };
        return note.WriteStateAsync();
    }

    public Task<(int Number, int Bytes)> ReadAsync() => Task.FromResult((note.State.Number, note.State.Filler.Length));
}
