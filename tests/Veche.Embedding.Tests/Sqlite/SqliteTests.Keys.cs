using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;

namespace Veche.Embedding.Tests.Sqlite;

/// <summary>The keys that a plain context of EF Core generates.</summary>
public sealed partial class SqliteTests
{
    [Fact]
    public async Task Generated_keys_are_the_same_in_a_replay()
    {
        using var outside = new Blog(new SqliteConnection());
        Assert.Equal(4, outside.Add(new Post()).Entity.Id.Version);
        List<string> runs = [];
        string? Write(SqliteConnection database)
        {
            using var blog = new Blog(database);
            Post first = blog.Add(new Post { Replies = { new Reply(), new Reply() }, Tags = { new Tag() } }).Entity;
            blog.Add(new Reply { PostId = first.Id });
            blog.Add(new Reply { Post = new Post() });
            blog.Add(new Post { Id = Guid.Parse("11111111-1111-4111-8111-111111111111") });
            blog.SaveChanges();
            first.Replies.Add(new Reply());
            first.Tags.Add(new Tag());
            blog.SaveChanges();
            runs.Add(Running("""
                SELECT group_concat(Id) FROM (
                    SELECT Id || Cover_Title AS Id FROM Post UNION ALL SELECT rowid || Id || PostId FROM Reply UNION ALL SELECT PostId || TagsId FROM PostTag)
                """)(database)!);
            return null;
        }

        await ActivateAsync(new ShopRelease(Migration: outside.Database.GenerateCreateScript()) { Handler = Write });
        await _cluster[1].SnapshotAsync();
        await _cluster.RestartAsync(1);
        await _cluster[1].ProposeAsync(new Custom());
        await _cluster.RestartAsync(1);
        Assert.Equal([runs[0], runs[0]], runs);
        Assert.Equal(3 + 5 + 2, runs[0].Split(',').Length);
        Assert.Contains("11111111-1111-4111", runs[0], StringComparison.Ordinal);
    }

    private readonly record struct TagId(Guid Value);

    private sealed class Post
    {
        public Guid Id { get; set; }

        public Cover Cover { get; set; } = new("title");

        public List<Reply> Replies { get; } = [];

        public List<Tag> Tags { get; } = [];
    }

    [Owned]
    private sealed record Cover(string Title);

    private sealed class Reply
    {
        public string Id { get; set; } = null!;

        public Guid PostId { get; set; }

        public Post? Post { get; set; }
    }

    private sealed class Tag
    {
        public TagId Id { get; set; }
    }

    private sealed class Blog(SqliteConnection database) : DbContext(new DbContextOptionsBuilder().UseSqlite(database).Options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            modelBuilder.Entity<Tag>().Property(static tag => tag.Id).HasConversion(static id => id.Value, static id => new TagId(id)).ValueGeneratedOnAdd();
            modelBuilder.Entity<Reply>().Property(static reply => reply.Id).ValueGeneratedOnAdd();
            modelBuilder.Entity<Post>().HasMany(static post => post.Tags).WithMany();
        }
    }
}
