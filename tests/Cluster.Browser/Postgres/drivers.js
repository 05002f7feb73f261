// Prints what node-postgres reads from the server at a URL.
const client = new (require('pg').Client)(process.argv[2]);
client.connect().then(async () => {
    for (const [text, ...values] of [
        ['SELECT count(*), sum(price) FROM goods WHERE id = ANY($1)', [1, 2]],
        ['SELECT * FROM goods WHERE paid < $1 AND price > $2 AND fresh = $3 ORDER BY id', new Date('2026-06-01'), 5.251, false],
        ["SELECT $1::jsonb, $2 = '\\xff5c'::bytea", { a: 1 }, Buffer.from([255, 92])],
    ]) console.log(JSON.stringify((await client.query(text, values)).rows));
    await client.end();

    // In the database cluster, Cluster has DuckDB's SQL. There, too, a Buffer is bytes.
    const other = new (require('pg').Client)(process.argv[2].replace(/postgresql$/, 'cluster'));
    await other.connect();
    await other.query('CREATE TABLE buffers (data bytea)');
    try {
        for (const bytes of [Buffer.from([255, 0]), Buffer.from('\\x41'), Buffer.from('é'), Buffer.from('a')])
            await other.query('INSERT INTO buffers VALUES ($1)', [bytes]);
        const found = await other.query('SELECT data FROM buffers WHERE data <> $1 ORDER BY data', [Buffer.from('é')]);
        console.log(JSON.stringify(found.rows));
    } finally {
        await other.query('DROP TABLE buffers');
        await other.end();
    }
});
