# writer.rb HOST PORT KEY OPTIONS - writes to one key 100 times a second with redis-rb.
#
# OPTIONS is a JSON object for the constructor. Prints the library's version, then "ok" or
# "error" for each write.
require "json"
require "redis"

host, port, key, options = ARGV
$stdout.sync = true
puts Redis::VERSION
client = Redis.new(cluster: ["redis://#{host}:#{port}"], **JSON.parse(options, symbolize_names: true))
loop do
  begin
    client.set(key, "x")
    puts "ok"
  rescue Redis::BaseError
    puts "error"
  end
  sleep 0.01
end
