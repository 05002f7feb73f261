namespace Cluster.Tests.Backup;

/// <summary>A user's grain with an ordinary state.</summary>
public interface INoteGrain : IGrainWithStringKey
{
    /// <summary>Stores a number and a payload of the given size.</summary>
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

// A user's grain whose state has the same name as the platform's lock rows.
internal sealed class NoteGrain([PersistentState("locks", "Default")] IPersistentState<NoteState> note) : Grain, INoteGrain
{
    public Task WriteAsync(int number, int bytes)
    {
        note.State = new NoteState { Number = number, Filler = new byte[bytes] };
        return note.WriteStateAsync();
    }

    public Task<(int Number, int Bytes)> ReadAsync() => Task.FromResult((note.State.Number, note.State.Filler.Length));
}
